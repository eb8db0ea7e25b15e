// Loads the admin servers only when the first client connects.

import { closeSync, openSync } from "node:fs";
import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";
import type { newServers } from "../../admin/admin-servers.js";

/**
 * The URL of the module with the admin servers. It is relative to this file's place in the build output; see
 * scripts/build/code.ts.
 */
const SERVERS = new URL("../admin/admin-servers.js", import.meta.url);

/**
 * Returns a version of `newServers` that loads the admin servers' module on its first call. It loads the module with
 * `require()`, which opens one file at a time. `import()` opens about a hundred files at once, which may fail in an
 * overloaded agent, and Node never retries a failed `import()`. If Node cannot `require()` an ES module, the module is
 * imported immediately instead.
 */
export async function lazyServers(): Promise<typeof newServers> {
  if (Reflect.get(process.features, "require_module") !== true)
    return (await import(SERVERS.href)).newServers;
  return (setup) => {
    // Open and close a file as a test, so that a process without free file descriptors fails here, and not halfway
    // through loading the module.
    closeSync(openSync(SERVERS, "r"));
    return createRequire(SERVERS)(fileURLToPath(SERVERS)).newServers(setup);
  };
}
