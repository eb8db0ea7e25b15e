// The package version from package.json.

import { VERSION } from "gossip/internal/peer.js";

/** Such as `1.2.3`. */
export function packageVersion(): string {
  return VERSION;
}
