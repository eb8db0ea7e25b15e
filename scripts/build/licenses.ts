// The licences of the packages that the build bundles. The same file tells the SBOM which they are.

import { readdirSync, readFileSync } from "node:fs";

export const LICENSES_FILE = "dist/THIRD-PARTY-LICENSES.txt";

const INTRODUCTION = "This package contains code of the following packages, under their licences.";
const PACKAGE_FOLDER = /^.*node_modules\/(?:@[^/]+\/)?[^/]+/;
/** The standard terms, for packages that name a licence and do not ship its text. */
const TERMS: Readonly<Record<string, string>> = {
  "Apache-2.0": readFileSync("node_modules/typescript/LICENSE.txt", "utf8"),
  MIT: readFileSync("LICENSE", "utf8").replace(/^Copyright.*/m, "Copyright the package's authors"),
};

/** The licences of all packages that these source files belong to. */
export function licensesText(inputs: readonly string[]): string {
  const folders = new Set(inputs.flatMap((path) => PACKAGE_FOLDER.exec(path) ?? []));
  const sections = Array.from(folders, (folder) => {
    const { name, version, license } = JSON.parse(readFileSync(`${folder}/package.json`, "utf8"));
    const own = inputs.filter((path) => path.startsWith(`${folder}/`)).sort();
    return `=== ${name}@${version} (${license}) ===\n\n${licenseOf(folder, license, own).trim()}`;
  });
  return `${[INTRODUCTION, ...withoutRepeats([...new Set(sections)].sort())].join("\n\n")}\n`;
}

/** Many packages ship the same long text, so only the first has it whole. */
function withoutRepeats(sections: readonly string[]): string[] {
  const firstHeadings = new Map<string, string>();
  return sections.map((section) => {
    const [heading = "", text = ""] = section.split(/\n\n(.*)/s);
    const first = firstHeadings.getOrInsert(text, heading);
    const name = first.split(" ")[1];
    return first === heading
      ? section
      : `${heading}\n\nThe same licence text as for ${name}, above.`;
  });
}

/** The bundled packages of the last build, as `name@version`. */
export function bundledPackages(): string[] {
  return readFileSync(LICENSES_FILE, "utf8").match(/(?<=^=== )\S+@\S+/gm) ?? [];
}

function licenseOf(folder: string, license: string, inputs: readonly string[]): string {
  const names = readdirSync(folder).filter((name) =>
    /^(licen[sc]e|(third.party.)?notice|copy)[^.]*(\.(?!js$)\w+)?$/i.test(name),
  );
  const texts = names.map((name) => readFileSync(`${folder}/${name}`, "utf8"));
  if (texts.length > 0) return texts.join("\n");
  const [, terms] = Object.entries(TERMS).find(([name]) => license.includes(name)) ?? [];
  if (terms === undefined) throw new Error(`${folder} ships no licence: add its terms.`);
  // The copyright notices of such a package, and any further terms, head its files.
  const headers = inputs.flatMap(
    (path) => /^\/\/ Copyright.*\n(?:\/\/.*\n)+/.exec(readFileSync(path, "utf8")) ?? [],
  );
  return [...new Set(headers), terms].join("\n");
}
