// The folder of a development CA: where its files are, and how they are read and written.

import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { Command, InvalidArgumentError } from "commander";
import { replaceRegularFile, thrownText } from "gossip/internal/peer.js";
import { parseCount } from "../common/arguments.js";
import { CommandFailed } from "../common/command-failed.js";
import { readText } from "../common/file-text.js";
import type { CertificateAndKey, Validity } from "./certificates.js";

const DEFAULT_FOLDER = "certs";
const AUTHORITY = "ca";
const DAY_MS = 86_400_000;
/** Certificates are backdated by this much, to allow for machines whose clocks are behind. */
const CLOCK_SLACK_MS = 300_000;

/** The flags of the commands that write certificates. */
export interface CertsFlags {
  readonly dir: string;
  readonly days: number;
  readonly json?: true;
}

/** Creates a command that writes certificates, with the flags that such commands share. */
export function certsWriter(name: string, days: number): Command {
  return new Command(name)
    .option("--days <n>", "how many days it is valid", parseCount, days)
    .option("--dir <folder>", "the folder of the authority", DEFAULT_FOLDER)
    .option("--json", "print JSON");
}

/** Validates the base name of a certificate's files. */
export function parseFileName(text: string): string {
  if (/^[A-Za-z0-9_][\w.-]{0,63}$/.test(text) && text !== AUTHORITY) return text;
  throw new InvalidArgumentError(
    `Write letters, digits, dots and dashes, up to 64, and not ${AUTHORITY}, which is the authority's.`,
  );
}

/** A validity period of `days` from now. */
export function validityOf(days: number): Validity {
  const now = Date.now();
  return {
    notBefore: new Date(now - CLOCK_SLACK_MS),
    notAfter: new Date(now + days * DAY_MS),
  };
}

/** The paths of a certificate file and its key file. */
export interface CertsFiles {
  readonly cert: string;
  readonly key: string;
}

/** Reads and writes the certificates in one folder. */
export class CertsFolder {
  readonly #path: string;

  constructor(path: string) {
    this.#path = path;
  }

  get authorityFiles(): CertsFiles {
    return this.filesOf(AUTHORITY);
  }

  filesOf(name: string): CertsFiles {
    return { cert: join(this.#path, `${name}.pem`), key: join(this.#path, `${name}-key.pem`) };
  }

  async readAuthority(): Promise<CertificateAndKey> {
    const files = this.authorityFiles;
    const advice = "make an authority with gossip certs init, or name its folder with --dir";
    return {
      cert: await readText(files.cert, advice),
      key: await readText(files.key, advice),
    };
  }

  /** Fails if either file exists, because an overwritten key cannot be recovered. */
  checkFree({ cert, key }: CertsFiles, advice: string): void {
    const taken = [cert, key].find((path) => existsSync(path));
    if (taken !== undefined) throw new CommandFailed(`${taken} already exists: ${advice}`);
  }

  /** Writes a private key and then its certificate. The key file is readable only by its owner. */
  async write(files: CertsFiles, made: CertificateAndKey): Promise<void> {
    try {
      mkdirSync(this.#path, { recursive: true, mode: 0o700 });
      await replaceRegularFile(files.key, made.key, 0o600);
      await replaceRegularFile(files.cert, made.cert, 0o644);
    } catch (cause) {
      throw new CommandFailed(`${files.cert} cannot be written (${thrownText(cause)})`, { cause });
    }
  }
}
