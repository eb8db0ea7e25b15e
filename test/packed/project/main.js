// The entry point of the bundles. It avoids top-level await, which CommonJS does not support.

import { run } from "./application.js";

void run(process.argv[2]).then(console.log);
