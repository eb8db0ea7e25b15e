// `npm run release`: puts the tarball and its SBOM into release/.

import { mkdir, rm, writeFile } from "node:fs/promises";
import { packBuilt } from "./npm.js";
import { makeSbom } from "./sbom.js";

const FOLDER = "release";

await rm(FOLDER, { recursive: true, force: true });
await mkdir(FOLDER);
const tarball = await packBuilt(".", FOLDER);
const sbom = tarball.replace(/tgz$/, "cdx.json");
await writeFile(sbom, `${JSON.stringify(await makeSbom(), null, 2)}\n`);
console.log([tarball, sbom].join("\n"));
