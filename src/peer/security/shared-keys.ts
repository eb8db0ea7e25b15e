// Reads, validates and reloads a peer's shared keys. Error and log messages never contain a key.

import { stat } from "node:fs/promises";
import { isUint8Array } from "node:util/types";
import { GossipError } from "../../base/core/errors.js";
import { thrownText } from "../../base/core/thrown.js";
import { readGiven } from "../../base/input/read-given.js";
import { itemsOf, savedText } from "../../base/input/typed-text.js";
import type { KindLogger } from "../../base/logger.js";
import { RUNTIME_FAULT, TransportKeys } from "../../transport/tls/transport-keys.js";
import { HandshakeLog } from "./handshake-log.js";
import { readSecretFile } from "./secrets.js";

export const KEY_BYTES = 32;
/**
 * The maximum number of shared keys. It is small because a dialling peer spends one failed handshake on each key that
 * the other side lacks.
 */
const MAX_KEYS = 4;

/** The format of a valid key, for error messages. */
export const KEY_RULE = `must be ${KEY_BYTES} random bytes in base64 (44 characters), as gossip keys generate prints them`;

/** Cluster secrets, the current one first. Each is 32 random bytes, given as a base64 string or a `Uint8Array`. */
export type SharedKeys = readonly (string | Uint8Array)[];

/** Returns a copy of the key's bytes, or undefined if the value is not a valid key. */
export function keyBytesOf(key: unknown): Uint8Array | undefined {
  if (isUint8Array(key)) return key.length === KEY_BYTES ? Uint8Array.from(key) : undefined;
  const isKey = typeof key === "string" && /^[\w+/-]{43}=?$/.test(key.trim());
  return isKey ? Uint8Array.from(Buffer.from(key.trim(), "base64")) : undefined;
}

/** Validates a list of keys and returns copies of their bytes. Error messages begin with `origin`. */
export function checkedKeys(keys: unknown, origin = "keys"): Uint8Array[] {
  return readGiven("INVALID_OPTION", origin, () => {
    if (!Array.isArray(keys) || keys.length === 0 || keys.length > MAX_KEYS) {
      throw invalid(`${origin} must be a list of 1 to ${MAX_KEYS} keys, the current one first`);
    }
    return Array.from(keys, (key, index) => {
      const bytes = keyBytesOf(key);
      if (bytes !== undefined) return bytes;
      const found = typeof key === "string" ? `has ${key.trim().length} characters, and ` : "";
      throw invalid(`${origin}: key ${index + 1} ${found}${KEY_RULE}`);
    });
  });
}

async function readKeys(path: string): Promise<Uint8Array[]> {
  const reading = await readSecretFile(path);
  if (reading.type !== "read") {
    throw invalid(`keysFile ${reading.fault}: name a file with the keys in it`);
  }
  const { mode } = await stat(path).catch(() => ({ mode: 0 }));
  // Reject a key file that all users can read or write. Group access is allowed, because Kubernetes' fsGroup needs it.
  // Windows has no such file modes.
  if ((mode & 0o006) !== 0 && process.platform !== "win32") {
    throw invalid(
      `keysFile ${path} is open to other users: run chmod 600 on it, or mount the secret with mode 0440 and an fsGroup`,
    );
  }
  return checkedKeys(itemsOf(savedText(reading.bytes).replace(/#.*/g, "")), `keysFile ${path}`);
}

/** The shared keys of one peer. */
export class PeerKeys {
  readonly transport: TransportKeys;
  readonly handshakes: HandshakeLog;
  readonly #file: string | undefined;
  readonly #logger: KindLogger;
  /** Serialises reloads, so that they take effect in the order in which they were called. */
  #lastReload: Promise<unknown> = Promise.resolve();

  private constructor(keys: readonly Uint8Array[], file: string | undefined, logger: KindLogger) {
    this.handshakes = new HandshakeLog(logger);
    this.transport = new TransportKeys(keys, this.handshakes.onFailure);
    this.#file = file;
    this.#logger = logger;
  }

  /** Loads a peer's shared keys. `keys` is either a list of validated keys, or the path of a key file. */
  static async open(keys: readonly Uint8Array[] | string, logger: KindLogger): Promise<PeerKeys> {
    if (RUNTIME_FAULT !== undefined) process.emitWarning(RUNTIME_FAULT, "GossipWarning");
    if (typeof keys !== "string") return new PeerKeys(keys, undefined, logger);
    return new PeerKeys(await readKeys(keys), keys, logger);
  }

  /** Returns the key IDs, which are not secret, with the current key first. */
  ids(): Promise<string[]> {
    return Promise.resolve(this.transport.all.map(({ id }) => id));
  }

  /**
   * Switches to the given validated keys, or rereads the key file. On failure it keeps the current keys, logs the error
   * and rejects.
   */
  reload(keys: readonly Uint8Array[] | undefined): Promise<void> {
    const reloaded = this.#lastReload.then(() => this.#reload(keys));
    this.#lastReload = reloaded.catch((error: unknown) => {
      const fields = { address: this.handshakes.address };
      this.#logger.error(fields, `keys not reloaded: ${thrownText(error)}`);
    });
    return reloaded;
  }

  async #reload(given: readonly Uint8Array[] | undefined): Promise<void> {
    const keys = given ?? (this.#file === undefined ? undefined : await readKeys(this.#file));
    if (keys === undefined) throw invalid("this peer has no keysFile to reread: pass the new keys");
    const replaced = this.transport.change(keys);
    const keyIds = await this.ids();
    this.#logger.info(
      { address: this.handshakes.address, keyIds, replaced },
      `keys reloaded: ${keyIds.join(", ")}; ${replaced} connections are replaced`,
    );
  }
}

function invalid(message: string): GossipError {
  return new GossipError("INVALID_OPTION", message);
}
