// A peer's shared keys: reads, checks and reloads them. No message repeats a key.

import { stat } from "node:fs/promises";
import { isUint8Array } from "node:util/types";
import { GossipError } from "../../base/core/errors.js";
import { thrownText } from "../../base/core/thrown.js";
import type { KindLogger } from "../../base/logger.js";
import { readGiven } from "../../base/read-given.js";
import { itemsOf, savedText } from "../../base/typed-text.js";
import { RUNTIME_FAULT, TransportKeys } from "../../transport/tls/transport-keys.js";
import { HandshakeLog } from "./handshake-log.js";
import { readSecretFile } from "./secrets.js";

/** The length of a key. */
export const KEY_BYTES = 32;
/** Each key that the other side lacks costs a caller one handshake. */
const MAX_KEYS = 4;

/** What a key has to be. */
export const KEY_RULE = `must be ${KEY_BYTES} random bytes in base64 (44 characters), as gossip keys generate prints them`;

/** Shared keys, the current one first: each is 32 random bytes, in base64 or as they are. */
export type SharedKeys = readonly (string | Uint8Array)[];

/** The bytes of a key; undefined for anything else. */
export function keyBytesOf(key: unknown): Uint8Array | undefined {
  if (isUint8Array(key)) return key.length === KEY_BYTES ? Uint8Array.from(key) : undefined;
  const isKey = typeof key === "string" && /^[\w+/-]{43}=?$/.test(key.trim());
  return isKey ? Uint8Array.from(Buffer.from(key.trim(), "base64")) : undefined;
}

/** Copies of the keys' bytes; throws an error that begins with `origin`. */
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
  // The group may read it, as Kubernetes' fsGroup needs. Windows has no such modes.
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
  /** Reloads take effect in the order of their calls. */
  #lastReload: Promise<unknown> = Promise.resolve();

  private constructor(keys: readonly Uint8Array[], file: string | undefined, logger: KindLogger) {
    this.handshakes = new HandshakeLog(logger);
    this.transport = new TransportKeys(keys, this.handshakes.onFailure);
    this.#file = file;
    this.#logger = logger;
  }

  /** Takes checked keys, or the path of their file. */
  static async open(keys: readonly Uint8Array[] | string, logger: KindLogger): Promise<PeerKeys> {
    if (RUNTIME_FAULT !== undefined) process.emitWarning(RUNTIME_FAULT, "GossipWarning");
    if (typeof keys !== "string") return new PeerKeys(keys, undefined, logger);
    return new PeerKeys(await readKeys(keys), keys, logger);
  }

  /** The public names of the keys, the current one first. */
  ids(): Promise<string[]> {
    return Promise.resolve(this.transport.all.map(({ id }) => id));
  }

  /** Takes these checked keys, or rereads the file. A failure changes nothing, and is logged too. */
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
