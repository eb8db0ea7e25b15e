// The dashboard as static files, which an agent serves from dist/dashboard.

import { readdirSync, readFileSync } from "node:fs";
import { basename } from "node:path";
import type { Plugin } from "esbuild";
import { type Bundle, bundle } from "./dist.js";

const SOURCE = "dashboard";
const PAGE = "dist/dashboard";

/** The Content-Security-Policy forbids the style elements that these libraries add. Their rules are in styles/graph.css. */
const withoutInjectedStyles: Plugin = {
  name: "without-injected-styles",
  setup: ({ onLoad }) => {
    onLoad({ filter: /[/\\](force-graph|float-tooltip)[/\\].*\.m?js$/ }, ({ path }) => ({
      contents: readFileSync(path, "utf8").replaceAll("styleInject(css_248z);", ""),
    }));
  },
};

export async function bundleDashboard(): Promise<Bundle> {
  const { files, inputs } = await bundle({
    entryPoints: { index: `${SOURCE}/main.tsx` },
    outdir: `${PAGE}/assets`,
    entryNames: "[name]-[hash]",
    format: "esm",
    target: "es2022",
    splitting: true,
    minify: true,
    plugins: [withoutInjectedStyles],
  });
  const names = files.map(({ path }) => basename(path)).filter((name) => name.startsWith("index-"));
  const [script, style] = [".js", ".css"].map((end) => names.find((name) => name.endsWith(end)));
  const html = readFileSync(`${SOURCE}/index.html`, "utf8")
    .replace("./main.tsx", `./assets/${script}`)
    .replace("</head>", `  <link rel="stylesheet" href="./assets/${style}" />\n  </head>`);
  const copies = readdirSync(`${SOURCE}/public`).map((name) => ({
    path: `${PAGE}/${name}`,
    contents: readFileSync(`${SOURCE}/public/${name}`),
  }));
  return { files: [...files, ...copies, { path: `${PAGE}/index.html`, contents: html }], inputs };
}
