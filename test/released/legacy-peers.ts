// Checks that a legacy peer, a peer of the latest release and a peer of this build form one cluster.

import type { BuiltRevision } from "../../scripts/revision.js";
import { OriginalPeer } from "../interop/original-peer.js";
import { load, settle } from "./build.js";

const pingPeriodMs = 200;

export async function joinLegacyPeers(release: BuiltRevision, build: BuiltRevision): Promise<void> {
  const legacy = await OriginalPeer.start({ pingPeriodMs });
  const start = async (of: BuiltRevision) =>
    (await load(of, "gossip")).Peer.start({
      address: "127.0.0.1:0",
      seeds: [legacy.addr],
      probeTimeoutMs: 10_000,
    });
  try {
    await using old = await start(release);
    await using current = await start(build);
    await settle(() => {
      const sizes = [legacy.getMembers(), old.members(), current.members()].map(({ size }) => size);
      return sizes.every((size) => size === 3) ? [] : [`the peers list ${sizes} members`];
    });
  } finally {
    await legacy.stop();
  }
}
