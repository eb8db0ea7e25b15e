// The processes of the store benchmark.

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { PeerOptions } from "gossip";
import { buildRevision } from "../../scripts/revision.js";
import { type Child, fork } from "../../test/support/child.js";

const folder = mkdtempSync(join(tmpdir(), "gossip-store-"));
process.once("exit", () => rmSync(folder, { recursive: true, force: true }));

export interface Cluster extends AsyncDisposable {
  readonly caller: Child;
  readonly holders: Child[];
}

export function newDataDir(): string {
  return mkdtempSync(join(folder, "holder-"));
}

/** The entry point of release 0.3.0. */
export async function olderRelease(): Promise<string> {
  return join((await buildRevision("3c2cf074")).source, "dist/index.js");
}

export function startMember(library = "gossip"): Child {
  return fork(new URL("member.ts", import.meta.url), [library], { execArgv: ["--expose-gc"] });
}

/** Three holders, and a member that only calls. */
export async function startCluster(
  holderOptions: () => Partial<PeerOptions> = () => ({}),
  library?: string,
): Promise<Cluster> {
  const all = [0, 1, 2, 3].map(() => startMember(library));
  const [caller, ...holders] = all;
  const seeds: string[] = [];
  for (const holder of holders)
    seeds.push(await holder.call("start", seeds, true, holderOptions()));
  await caller.call("start", seeds, false);
  const stop = async (): Promise<void> => void (await Promise.all(all.map((each) => each.stop())));
  return { caller, holders, [Symbol.asyncDispose]: stop };
}
