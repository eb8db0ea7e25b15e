// `npm run generate`: writes the code of the contracts, the package's version, the lists of entry points, the API
// reference and the documents' tables, offline. With `--check` it changes no tracked file, and fails if one is out of
// date.
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { createFileRegistry, fromBinary } from "@bufbuild/protobuf";
import { FileDescriptorSetSchema } from "@bufbuild/protobuf/wkt";
import { reflectedFile } from "../src/agent/admin/protocols/reflected-file.js";
import { buf } from "./buf.js";
import { entryPointFiles } from "./entry-point-files.js";
import type { GeneratedFile } from "./generated-file.js";
import { API_FOLDER } from "./reference/pages.js";
import { writeReference } from "./reference/reference.js";
import { setup as writeTestCodecs } from "./test-codecs.js";

const TEMPLATE = ".config/buf.gen.yaml";
/** What programs find in the output of the commands. */
const SCHEMAS = "schemas";
const FOLDERS = ["src/agent/gen", "src/gen", SCHEMAS, API_FOLDER];
/** What peers serve: their own protocols, and the tools of gRPC. */
const CONTRACTS = "proto";
const CONTRACTS_FILE = "src/gen/contracts.ts";
const VERSION_FILE = "src/gen/version.ts";

/** The library tells of its contracts without the packages that could read them. */
function contractsCode(): string {
  const options = ["--as-file-descriptor-set", "--exclude-source-info", "--output", "-#format=bin"];
  const set = fromBinary(
    FileDescriptorSetSchema,
    buf("build", CONTRACTS, "--exclude-path", "proto/gossip/admin", ...options),
  );
  const files = Array.from(createFileRegistry(set).files, reflectedFile);
  files.sort((a, b) => (a.name < b.name ? -1 : 1));
  return `// Made by \`npm run generate\` from ${CONTRACTS}; never edited by hand.

/** The files of contracts that a peer serves, as reflection tells of them. */
export const CONTRACTS = ${JSON.stringify(files, undefined, 2)};
`;
}

/** A bundle has no package.json to read the version from. */
async function versionCode(): Promise<string> {
  const { version } = JSON.parse(await readFile("package.json", "utf8"));
  return `// Made by \`npm run generate\` from package.json; never edited by hand.

export const VERSION = "${version}";
`;
}

async function generateInto(root: string): Promise<void> {
  buf("generate", "--template", TEMPLATE, "--output", root);
  const file = join(root, CONTRACTS_FILE);
  await mkdir(dirname(file), { recursive: true });
  await writeFile(file, contractsCode());
  await writeFile(join(root, VERSION_FILE), await versionCode());
  await mkdir(join(root, SCHEMAS), { recursive: true });
  // It needs the code that was just made.
  const { answerSchemas } = await import("./answer-schemas.js");
  for (const [name, text] of answerSchemas()) await writeFile(join(root, SCHEMAS, name), text);
  await writeReference(join(root, API_FOLDER));
}

async function readFolder(folder: string): Promise<Map<string, string>> {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true });
  const files = new Map<string, string>();
  for (const entry of entries.filter((found) => found.isFile())) {
    const path = join(entry.parentPath, entry.name);
    files.set(path.slice(folder.length + 1), await readFile(path, "utf8"));
  }
  return files;
}

/** The files of a folder that are not as they would be generated now. */
async function staleFiles(folder: string, scratch: string): Promise<string[]> {
  const fresh = await readFolder(join(scratch, folder));
  const present = await readFolder(folder);
  const paths = [...new Set([...fresh.keys(), ...present.keys()])].sort();
  return paths
    .filter((path) => fresh.get(path) !== present.get(path))
    .map((path) => join(folder, path));
}

async function check(): Promise<void> {
  const scratch = await mkdtemp(join(tmpdir(), "gossip-generated-"));
  try {
    await generateInto(scratch);
    const stale = (await Promise.all(FOLDERS.map((folder) => staleFiles(folder, scratch)))).flat();
    stale.push(...(await outdatedFiles()).map(({ path }) => path));
    if (stale.length === 0) {
      console.log("The generated code and documents are up to date.");
      return;
    }
    console.error(`Out of date: ${stale.join(", ")}. Run \`npm run generate\`.`);
    process.exitCode = 1;
  } finally {
    await rm(scratch, { recursive: true });
  }
}

async function write(): Promise<void> {
  await generateInto(".");
  for (const { path, fresh } of await outdatedFiles()) await writeFile(path, fresh);
}

/** The handwritten files whose generated parts are out of date. */
async function outdatedFiles(): Promise<GeneratedFile[]> {
  // This module is loaded late, because it imports the generated code.
  const { DOCUMENTS } = await import("./documents/documents.js");
  return [...entryPointFiles(), ...DOCUMENTS].filter(({ text, fresh }) => text !== fresh);
}

// Editors and the import checks need them too.
await writeTestCodecs();
await (process.argv.includes("--check") ? check() : write());
