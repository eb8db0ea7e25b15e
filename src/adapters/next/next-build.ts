// Identifies a build of Next.js.

import { createHash } from "node:crypto";

const BUILD_FILES = ["BUILD_ID", "required-server-files.json", "build-manifest.json"];

/**
 * Returns a hash that identifies the Next.js build. `BUILD_ID` is not enough, because two builds can share an ID
 * through `generateBuildId` or `deploymentId`. So the hash also covers the server's scripts. These include the
 * manifests that list the browser's scripts.
 */
export async function buildOf(serverDistDir: string): Promise<string> {
  // Load `fs` indirectly: a bundler that sees these calls would trace every file of the project.
  const { readdir, readFile } = process.getBuiltinModule("node:fs/promises");
  const hash = createHash("sha256");
  const addScripts = async (folder: string): Promise<void> => {
    const entries = await readdir(folder, { withFileTypes: true });
    for (const entry of entries.sort((a, b) => (a.name < b.name ? -1 : 1))) {
      const path = `${folder}/${entry.name}`;
      if (entry.isDirectory()) await addScripts(path);
      else if (path.endsWith(".js")) hash.update(await readFile(path));
    }
  };
  for (const name of BUILD_FILES) hash.update(await readFile(`${serverDistDir}/../${name}`));
  await addScripts(serverDistDir);
  return hash.digest("base64url").slice(0, 12);
}
