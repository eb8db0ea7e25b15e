// Loads the private modules of Next.js, and warns if it lacks something.

import { builtinModule } from "../../base/builtin-module.js";
import { kept } from "../../base/callbacks.js";
import { warnOnce } from "../../base/logger.js";
import { type PeerOrPromise, started } from "../common/starting-peer.js";

/** The running server's own module, or an empty object. A bundler would follow an import, and make a copy. */
export function loadInternal<Exports>(folder: string, path: string): Partial<Exports> {
  try {
    return builtinModule("node:module").createRequire(`${folder}/`)(`next/${path}`);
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
