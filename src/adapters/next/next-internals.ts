// Loads internal modules of Next.js, and warns if an expected module is missing.

import { kept } from "../../base/callbacks.js";
import { warnOnce } from "../../base/logger.js";
import { type PeerOrPromise, started } from "../common/starting-peer.js";

/**
 * Returns the running server's instance of a Next.js module, or an empty object if loading fails. An import would not
 * work, because a bundler would make a separate copy of the module.
 */
export function loadInternal<Exports>(folder: string, path: string): Partial<Exports> {
  try {
    return process.getBuiltinModule("node:module").createRequire(`${folder}/`)(`next/${path}`);
  } catch {
    return {};
  }
}

export function warnOfMissing(
  peer: PeerOrPromise,
  folder: string,
  internal: string,
  consequence: string,
): void {
  const { version = "(unknown version)" } = loadInternal<{ version: string }>(
    folder,
    "package.json",
  );
  const message = `gossip/next does not find the ${internal} of Next.js ${version}, so ${consequence}: use Next.js 15.5 to 16.5, or upgrade gossip`;
  void kept(started(peer).then(({ logger }) => warnOnce(logger, message)));
}
