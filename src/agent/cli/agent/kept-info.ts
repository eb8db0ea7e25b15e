// Persists the name and metadata that `gossip info set` has changed, in the agent's data directory. The file also
// records the configured name and metadata at that time. If a configured value has changed by the next start, it
// overrides the saved value, as it does in a reload.

import { unlink } from "node:fs/promises";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import {
  type Logger,
  type Peer,
  type PeerInfo,
  readRegularFile,
  record,
  replaceRegularFile,
  resolveOptions,
  thrownCode,
  thrownText,
} from "gossip/internal/peer.js";
import * as v from "valibot";
import { type FullSettings, peerOptionsOf } from "./agent-settings.js";
import { type InfoSettings, infoAfter } from "./own-info.js";
import { HEALTH_KEY, REASON_KEY } from "./service-health.js";
import type { GivenSettings } from "./settings-precedence.js";

const FILE_MODE = 0o600;
/**
 * The size limit of the file with the agent's saved name and metadata. It fits the largest metadata that the default
 * limits allow, with binary values in base64.
 */
const MAX_BYTES = 2_097_152;

const BYTES = v.pipe(
  v.object({ base64: v.string() }),
  v.transform(({ base64 }): Uint8Array => new Uint8Array(Buffer.from(base64, "base64"))),
);
const KEPT = v.object({
  settings: v.object({ name: v.string(), metadata: record(v.string()) }),
  info: v.object({ name: v.string(), metadata: record(v.union([v.string(), BYTES])) }),
});

function fileIn(dataDir: string): string {
  return join(dataDir, "info.json");
}

/** The saved name and metadata that an agent starts with, and the file that they were read from. */
export interface KeptInfo {
  readonly info: PeerInfo;
  readonly file: string;
}

/**
 * Reads the name and metadata that were saved in the agent's data directory, if any. An unusable file is reported and
 * ignored.
 */
export async function readKeptInfo(
  settings: FullSettings,
  tell: (fault: string) => void,
): Promise<KeptInfo | undefined> {
  const { dataDir, forgetInfo, oneOff } = settings;
  if (dataDir === undefined || forgetInfo || oneOff) return undefined;
  const file = fileIn(dataDir);
  try {
    const found = await readRegularFile(file, { maxBytes: MAX_BYTES, followsLinks: false });
    if (found.type === "unfit") throw new TypeError(found.fault);
    const kept = v.parse(KEPT, JSON.parse(found.bytes.toString("utf8")));
    const info = infoAfter(kept.info, kept.settings, settings);
    // Validate the saved info, because a limit may have been lowered since it was saved.
    resolveOptions({ ...peerOptionsOf(settings), info });
    return { info, file };
  } catch (error) {
    const isMissing = ["ENOENT", "ENOTDIR"].includes(thrownCode(error) ?? "");
    if (!isMissing)
      tell(`${file} is ignored, so the changes of gossip info set are lost: ${thrownText(error)}`);
    return undefined;
  }
}

/**
 * Returns the settings that the agent would start with, including the name and metadata saved in the data directory.
 * For a saved value that differs from its setting, the reported origin is the file that holds the value.
 */
export async function withKeptInfo(given: GivenSettings): Promise<GivenSettings> {
  const { settings, origins } = given;
  const kept = await readKeptInfo(settings, (fault) => console.error(`gossip: ${fault}`));
  if (kept === undefined) return given;
  const { info, file } = kept;
  const values = Object.entries(info.metadata ?? {}).map(([key, value]) => {
    return [key, typeof value === "string" ? value : `(${value.length} bytes)`];
  });
  const shown = { name: info.name, metadata: Object.fromEntries(values) };
  const changed = (["name", "metadata"] as const).filter((key) => {
    return !isDeepStrictEqual(shown[key], settings[key]);
  });
  return {
    settings: { ...settings, ...shown },
    origins: new Map([...origins, ...changed.map((key) => [key, file] as const)]),
  };
}

export interface KeptInfoContext {
  readonly peer: Pick<Peer, "address" | "info" | "watch">;
  readonly dataDir: string;
  /** Provides the settings in force. */
  readonly reload: { readonly settings: InfoSettings };
  readonly logger: Logger;
}

/** Saves each change of the peer's name or metadata to the data directory, until the peer stops. Never rejects. */
export async function keepInfo(context: KeptInfoContext): Promise<void> {
  const { peer, dataDir, logger } = context;
  const file = fileIn(dataDir);
  const isOwn = ({ address }: { readonly address: string }): boolean => address === peer.address;
  let last: string | undefined;
  for await (const _change of peer.watch({ where: isOwn })) {
    const text = keptText(context);
    if (text === last) continue;
    last = text;
    try {
      if (text !== "") await replaceRegularFile(file, text, FILE_MODE);
      else await unlink(file);
    } catch (error) {
      if (text === "" && thrownCode(error) === "ENOENT") continue;
      const fault = `${file} cannot be written (${thrownText(error)})`;
      logger.warn({ file }, `${fault}: a restart loses what gossip info set changed`);
    }
  }
}

/** Returns the text to save in `info.json`, or an empty string if the peer's name and metadata match the settings. */
function keptText({ peer, reload }: KeptInfoContext): string {
  const { name, metadata } = reload.settings;
  // Leave out the health keys, because the service health check sets them again after a restart.
  const { [HEALTH_KEY]: _health, [REASON_KEY]: _reason, ...rest } = peer.info.metadata ?? {};
  if (peer.info.name === name && isDeepStrictEqual(rest, metadata)) return "";
  const values = Object.entries(rest).map(([key, value]) => {
    return [
      key,
      typeof value === "string" ? value : { base64: Buffer.from(value).toString("base64") },
    ];
  });
  const info = { name: peer.info.name, metadata: Object.fromEntries(values) };
  return `${JSON.stringify({ settings: { name, metadata }, info }, undefined, 2)}\n`;
}
