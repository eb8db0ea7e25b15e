// The cost of installing and importing this package, beside its alternatives. Needs the npm registry.

import { measureLibrary } from "./install/library.js";
import { type Installed, type InstallFigures, measureInstall } from "./install/measure.js";
import { printTable } from "./support/report.js";

const OTHERS: readonly Installed[] = [
  { spec: "@grpc/grpc-js@1.14.7", module: "@grpc/grpc-js" },
  { spec: "moleculer@0.14.36", module: "moleculer" },
  { spec: "@nats-io/transport-node@3.5.0", module: "@nats-io/transport-node" },
  { spec: "ioredis@6.2.0", module: "ioredis" },
];

function rowOf(name: string, figures: InstallFigures): string[] {
  const { packages, megabytes, importMs, importCpuMs, importMegabytes } = figures;
  const rest = [megabytes, importMs, importCpuMs, importMegabytes].map((value) => value.toFixed(1));
  return [name, `${packages}`, ...rest];
}

const rows = [rowOf("gossip", await measureLibrary())];
for (const other of OTHERS) rows.push(rowOf(other.spec, await measureInstall(other)));
const head = ["", "packages", "MB", "import, ms", "its CPU, ms", "import, MB"];
printTable(head, rows);
