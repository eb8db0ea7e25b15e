// Builds all of the package but its types, in a few seconds: code, dashboard, and the licences of what they bundle.

import { readdirSync } from "node:fs";
import { bundleCode } from "./build/code.js";
import { bundleDashboard } from "./build/dashboard.js";
import { isDeclaration, writeDist } from "./build/dist.js";
import { LICENSES_FILE, licensesText } from "./build/licenses.js";
import { filesIn } from "./files-in.js";
import { whenChanged } from "./when-changed.js";

await whenChanged({
  name: "dist",
  inputs: [
    "LICENSE",
    ...["src", "dashboard", "scripts"]
      .flatMap(filesIn)
      .filter((path) => !path.endsWith(".test.ts")),
    ...readdirSync(".").filter((name) => /^(package|tsconfig).*\.json$/.test(name)),
  ],
  output: "dist",
  async run() {
    const parts = await Promise.all([bundleCode(), bundleDashboard()]);
    const licenses = licensesText(parts.flatMap(({ inputs }) => inputs));
    const files = [
      ...parts.flatMap(({ files }) => files),
      { path: LICENSES_FILE, contents: licenses },
    ];
    writeDist(files, (path) => !isDeclaration(path));
  },
});
