// Checks that two releases in one process shut down one peer together, as when a plugin brings its own copy.

import { deepEqual } from "node:assert/strict";
import type { BuiltRevision } from "../../scripts/revision.js";
import { startNode } from "../support/child.js";
import { entriesOf } from "./build.js";

const PROGRAM = `
const [library, ...adapters] = process.argv.slice(1);
const { optionsFromEnv, Peer } = await import(library);
const peer = await Peer.start(optionsFromEnv());
for (const [index, url] of adapters.entries()) {
  const { shutDownOnSignal } = await import(url);
  shutDownOnSignal(peer, { noticeMs: 0, onShutdown: () => console.log("onShutdown", index) });
}
process.kill(process.pid, "SIGTERM");`;

export async function shareShutdown(first: BuiltRevision, second: BuiltRevision): Promise<void> {
  const urlOf = (build: BuiltRevision, name: string) => entriesOf(build).get(name)?.url ?? "";
  const urls = [urlOf(first, "gossip"), urlOf(first, "gossip/http"), urlOf(second, "gossip/http")];
  for (const GOSSIP_GRACE_PERIOD of [undefined, "30s"]) {
    const env = { GOSSIP_LISTEN: "127.0.0.1:0", GOSSIP_GRACE_PERIOD };
    const child = startNode(["--input-type=module", "-e", PROGRAM, ...urls], { env });
    const { stdout } = await child.ended;
    deepEqual(stdout.trim().split("\n").sort(), ["onShutdown 0", "onShutdown 1"]);
  }
}
