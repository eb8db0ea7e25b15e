// What the package costs to install and to import, beside the packages that people would take in its place.
// Fetches them from the registry. Further arguments are tarballs of other versions of gossip to compare with.

import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { packBuilt } from "../scripts/npm.js";
import { type Installed, type InstallFigures, measureInstall } from "./install/measure.js";
import { printTable } from "./support/report.js";

const OTHERS: readonly Installed[] = [
  { spec: "@grpc/grpc-js@1.14.7", module: "@grpc/grpc-js" },
  { spec: "@nats-io/transport-node@3.5.0", module: "@nats-io/transport-node" },
  { spec: "ioredis@6.2.0", module: "ioredis" },
];

function rowOf(name: string, figures: InstallFigures): string[] {
  const { packages, megabytes, importMs, importCpuMs, importMegabytes } = figures;
  const rest = [megabytes, importMs, importCpuMs, importMegabytes].map((value) => value.toFixed(1));
  return [name, `${packages}`, ...rest];
}

const folder = await mkdtemp(join(tmpdir(), "gossip-packed-"));
const own = await measureInstall({ spec: await packBuilt(".", folder), module: "gossip" });
await rm(folder, { recursive: true });
const rows = [rowOf("gossip", own)];
for (const path of process.argv.slice(2)) {
  rows.push(rowOf(path, await measureInstall({ spec: resolve(path), module: "gossip" })));
}
for (const other of OTHERS) rows.push(rowOf(other.spec, await measureInstall(other)));
const head = ["", "packages", "MB", "import, ms", "its CPU, ms", "import, MB"];
printTable(head, rows);
