// The entry of the bundles. It has no top-level await, which CommonJS lacks.

import { run } from "./application.js";

void run(process.argv[2]).then(console.log);
