// A part of `npm run build`: the code of the package, beside the types that tsc writes.

import { bundle } from "./bundle.js";

await bundle("dist");
