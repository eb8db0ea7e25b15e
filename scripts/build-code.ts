// A part of `npm run build`: the code of both packages, beside the types that tsc writes.

import { bundle, PACKAGES } from "./bundle.js";

await Promise.all(PACKAGES.map((folder) => bundle(folder, `${folder}/dist`)));
