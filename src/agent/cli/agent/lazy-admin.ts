// Loads the admin servers only when the first client connects.

import { closeSync, openSync } from "node:fs";
import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";
import type { newServers } from "../../admin/admin-servers.js";

/** Relative to this file's place in the build; see scripts/build/code.ts. */
const SERVERS = new URL("../admin/admin-servers.js", import.meta.url);

/**
 * `newServers`, loaded on first use. Node never retries a failed `import`, which opens a hundred files at once, too
 * many for an agent in trouble. `require` opens one at a time. Without `require(esm)`, it loads now.
 */
export async function lazyServers(): Promise<typeof newServers> {
  if (Reflect.get(process.features, "require_module") !== true)
    return (await import(SERVERS.href)).newServers;
  return (setup) => {
    // If no descriptor is free, this fails before anything is half loaded.
    closeSync(openSync(SERVERS, "r"));
    return createRequire(SERVERS)(fileURLToPath(SERVERS)).newServers(setup);
  };
}
