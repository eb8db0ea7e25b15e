// Checks a cluster in which one member runs the latest release: shards must move with their state, maps and presence
// must replicate, and all members must agree on key owners.

import { deepEqual, equal, ok } from "node:assert/strict";
import type { BuiltRevision } from "../../scripts/revision.js";
import { type Child, fork } from "../support/child.js";
import { entriesOf, settle } from "./build.js";

interface View {
  readonly members: number;
  /** The member's `peer.epoch`. Members that agree on the key owners have the same epoch. */
  readonly epoch: string;
  /** The number of shards that are open at the member. */
  readonly open: number;
  readonly errors: readonly string[];
}

export async function shareOwnership(release: BuiltRevision, build: BuiltRevision): Promise<void> {
  const start = (of: BuiltRevision, ...seeds: string[]): Child =>
    fork(new URL("owner-member.ts", import.meta.url), [
      entriesOf(of).get("gossip")?.url ?? "",
      ...seeds,
    ]);
  const viewOf = (member: Child): Promise<View> => member.call("view");
  await using old = start(release);
  const address = await old.call<string>("address");
  await using first = start(build, address);
  await using second = start(build, address);
  await settle(async () => {
    const views = await Promise.all([old, first, second].map(viewOf));
    const epochs = new Set(views.map(({ epoch }) => epoch));
    const isAgreed = views.every(({ members }) => members === 3) && epochs.size === 1;
    return isAgreed ? [] : [`the members disagree: ${JSON.stringify(views)}`];
  });

  const owners = await old.call<string[]>("askOwners");
  ok(owners.includes(address));
  deepEqual(await first.call("askOwners"), owners);

  await first.call("write");
  deepEqual(await second.call("read"), ["ann", "checkout"]);
  deepEqual(await old.call("rejected"), []);

  await old.call("hold");
  deepEqual(await old.call("add"), [1]);
  await second.call("hold");
  await settle(async () => ((await viewOf(second)).open === 0 ? ["no shard has moved"] : []));
  deepEqual(await second.call("add"), [2]);
  await old.call("leave");
  deepEqual(await second.call("add"), [3]);
  equal((await viewOf(second)).open, 32);
  for (const member of [old, second]) deepEqual((await viewOf(member)).errors, []);
}
