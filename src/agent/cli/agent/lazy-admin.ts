// An agent that nobody asks does not load what answers.

import { closeSync, openSync } from "node:fs";
import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";
import type { newServers } from "../../admin/admin-servers.js";

/** From where the build puts this code; see scripts/build/code.ts. */
const SERVERS = new URL("../admin/admin-servers.js", import.meta.url);

/**
 * `newServers`, loaded at its first call. Node never tries a failed `import` again, and one opens a hundred files at once,
 * which an agent in trouble may not have. `require` needs one at a time; a Node that cannot require modules loads now.
 */
export async function lazyServers(): Promise<typeof newServers> {
  if (Reflect.get(process.features, "require_module") !== true)
    return (await import(SERVERS.href)).newServers;
  return (setup) => {
    // Without a descriptor this fails, and leaves nothing half loaded.
    closeSync(openSync(SERVERS, "r"));
    return createRequire(SERVERS)(fileURLToPath(SERVERS)).newServers(setup);
  };
}
