// `--account` and `--profile`: where the costs of our own peers go.

import { fork } from "../../../test/support/child.js";
import { canMakeNamespaces, Namespace } from "../../support/namespace.js";
import { type Figures, printColumns } from "../../support/report.js";

const JOINING_PEERS = 200;

export async function printAccount(sizes: readonly number[]): Promise<void> {
  if (!canMakeNamespaces()) throw new Error("--account needs root, for network namespaces");
  // All sizes run at once: idle peers leave the cores free.
  const printSizes = async (name: string, title: (peers: number) => string) => {
    const sets = sizes.map(async (peers) => [
      title(peers),
      await measure(name, peers, new Namespace()),
    ]);
    printColumns(Object.fromEntries(await Promise.all(sets)));
  };
  await printSizes("measureAccount", (peers) => `a peer of ${peers}, per second`);
  await printSizes("measureMemoryAccount", (peers) => `a process with ${peers} peers, MiB`);
  printColumns({ [`a join of ${JOINING_PEERS}`]: await measure("measureCopies", JOINING_PEERS) });
  printColumns({ "without a network": await measure("measureMemberMemory") });
}

export async function printProfile(sizes: readonly number[]): Promise<void> {
  for (const peers of sizes) {
    printColumns({ [`${peers} peers, % of CPU`]: await measure("measureProfile", peers) });
  }
}

async function measure(name: string, peers?: number, place?: Namespace): Promise<Figures> {
  const options = { execArgv: ["--expose-gc"], namespace: place?.name };
  await using worker = fork(new URL("worker.ts", import.meta.url), [], options);
  return await worker.call<Figures>(name, peers);
}
