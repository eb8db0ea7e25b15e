// `npm run release`: puts what is to be published into release/, each package with the list of all that it brings.
import { mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { resolve } from "node:path";
import { npm } from "./npm.js";
import { sbomOf } from "./sbom.js";

const FOLDER = "release";

await rm(FOLDER, { recursive: true, force: true });
await mkdir(FOLDER);
for (const place of [".", "packages/agent"]) {
  const { name, version } = JSON.parse(await readFile(`${place}/package.json`, "utf8")) as {
    readonly name: string;
    readonly version: string;
  };
  const { status, stderr } = await npm(["pack", "--pack-destination", resolve(FOLDER)], {
    cwd: place,
  });
  if (status !== 0) throw new Error(`npm pack failed: ${stderr}`);
  const path = `${FOLDER}/${name}-${version}.cdx.json`;
  await writeFile(path, `${JSON.stringify(await sbomOf(place), null, 2)}\n`);
  console.log(`${FOLDER}/${name}-${version}.tgz, and what it brings in ${path}`);
}
