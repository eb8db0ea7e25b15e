// `node bundle.js BUNDLER FORMAT FILE` bundles main.js with the minimal configuration for a Node target.

import { mkdirSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { basename, dirname, join, resolve } from "node:path";
import { promisify } from "node:util";

const require = createRequire(import.meta.url);
const [bundler, format, file] = process.argv.slice(2);
const input = resolve("main.js");

/**
 * Code that is prepended to esbuild's ESM bundle to define `require`. @prometheus-io/client is CommonJS and calls
 * `require`, which an ES module does not have.
 */
const REQUIRE = `import { createRequire } from "node:module"; const require = createRequire(import.meta.url);`;

const BUNDLERS = {
  async esbuild() {
    const banner = { js: format === "esm" ? REQUIRE : "" };
    const options = { bundle: true, platform: "node", format, banner };
    await require("esbuild").build({ ...options, entryPoints: [input], outfile: file });
  },
  async rollup() {
    const plugins = [
      require("@rollup/plugin-node-resolve")({ exportConditions: ["node"] }),
      require("@rollup/plugin-commonjs")(),
    ];
    const bundle = await require("rollup").rollup({ input, plugins });
    await bundle.write({ file, format, inlineDynamicImports: true });
  },
  async webpack() {
    const output = { path: dirname(file), filename: basename(file) };
    const options = { mode: "production", target: "node", entry: input, output };
    const stats = await promisify(require("webpack"))(options);
    if (stats.hasErrors()) throw new Error(stats.toString("errors-only"));
  },
  async ncc() {
    const { code, assets } = await require("@vercel/ncc")(input, { cache: false, quiet: true });
    write(file, code);
    for (const [name, { source }] of Object.entries(assets))
      write(join(dirname(file), name), source);
  },
};

function write(path, content) {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, content);
}

await BUNDLERS[bundler]();
