// In development mode, the processes of a project find each other through the project's data directory instead of a
// well-known port. Two projects on one machine therefore form separate clusters.

import { rmSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { formatAddress, parseAddress, parseListenAddress } from "../base/core/members/address.js";
import { replaceRegularFile } from "../base/system/regular-file.js";
import { namedSource, OBSERVED_PROJECT_SOURCE, type SeedSource } from "./discovery/seed-source.js";
import { advertisedAddress } from "./options/advertised-address.js";
import { PROJECT_SOURCE } from "./options/dev-logger.js";
import type { ResolvedOptions } from "./options/options.js";
import { existingWorkerDirs } from "./siblings.js";
import { isLocked } from "./storage/data-dir-lock.js";
import { noteFolder } from "./storage/project-folders.js";

const ADDRESS_FILE = "address";

/**
 * Port selection and discovery for the processes that share a data directory. Each process writes its address to a file
 * in its own folder.
 */
export class ProjectPorts {
  /** The addresses that this process may listen on, in order of preference. */
  readonly addresses: string[];
  readonly #options: ResolvedOptions;
  readonly #sharedDir: string;
  readonly #ownDir: string;

  /**
   * Chooses the addresses that this process may listen on. `options.dataDir` must be the folder that this process has
   * locked for itself, and `sharedDir` is the data directory of the whole project.
   */
  static async of(options: ResolvedOptions, sharedDir: string): Promise<ProjectPorts> {
    const ports = new ProjectPorts(options, sharedDir);
    // Remove the address file that a crashed process may have left behind.
    ports.release();
    await noteFolder(sharedDir, ports.#ownDir);
    const { host = "" } = parseListenAddress(options.address) ?? {};
    if ((await lockedDirs(sharedDir, ports.#ownDir)).length > 0)
      ports.addresses.push(formatAddress(host, 0));
    return ports;
  }

  private constructor(options: ResolvedOptions, sharedDir: string) {
    this.addresses = [options.address];
    this.#options = options;
    this.#sharedDir = sharedDir;
    this.#ownDir = options.dataDir ?? sharedDir;
  }

  /**
   * Writes this process's address, with the bound port, to its address file. If other processes of the project are
   * running, returns a seed source that lists them. Each process writes its own file before it reads the other files,
   * so if two processes start at the same time, at least one finds the other.
   */
  async occupy(port: number): Promise<SeedSource[]> {
    const address = advertisedAddress(this.#options, port);
    // Ignore a write error here. If the folder is not writable, the error is reported when the membership snapshot is
    // saved there.
    await replaceRegularFile(join(this.#ownDir, ADDRESS_FILE), address, 0o600).catch(() => {});
    const others = (): Promise<string[]> => addressesIn(this.#sharedDir, this.#ownDir);
    return (await others()).length === 0 ? [] : [namedSource(PROJECT_SOURCE, others)];
  }

  /** Removes the address file. This is synchronous, so that it completes before the next process locks the folder. */
  release(): void {
    try {
      rmSync(join(this.#ownDir, ADDRESS_FILE));
    } catch {
      // A leftover address file is harmless, because such a file is read only while a running process holds the lock on
      // its folder.
    }
  }
}

/**
 * Returns a seed source that lists the addresses of the running processes that share the data directory `sharedDir`. It
 * is for a peer that has no folder of its own in that directory.
 */
export function observedProject(sharedDir: string): SeedSource {
  return namedSource(OBSERVED_PROJECT_SOURCE, () => addressesIn(sharedDir));
}

async function lockedDirs(sharedDir: string, ownDir?: string): Promise<string[]> {
  const dirs = (await existingWorkerDirs(sharedDir)).filter((dir) => dir !== ownDir);
  const areLocked = await Promise.all(dirs.map((dir) => isLocked(dir).catch(() => false)));
  return dirs.filter((_, index) => areLocked[index]);
}

async function addressesIn(sharedDir: string, ownDir?: string): Promise<string[]> {
  const read = (dir: string): Promise<string> =>
    readFile(join(dir, ADDRESS_FILE), "utf8").catch(() => "");
  const texts = await Promise.all((await lockedDirs(sharedDir, ownDir)).map(read));
  return texts.filter((text) => parseAddress(text) !== undefined);
}
