// Checks that socket.io servers that use the adapter of the latest release and of this build work together in one
// cluster.

import { deepEqual } from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { Server } from "socket.io";
import { io as connect } from "socket.io-client";
import type { BuiltRevision } from "../../scripts/revision.js";
import { load, settle } from "./build.js";

async function startServer(of: BuiltRevision, seeds: string[]) {
  const { Peer } = await load(of, "gossip");
  const { createAdapter } = await load(of, "gossip/socket.io");
  const peer = await Peer.start({ address: "127.0.0.1:0", seeds, probeTimeoutMs: 2_000 });
  await peer.ready();
  const http = createServer().listen(0, "127.0.0.1");
  await once(http, "listening");
  const io = new Server(http, { adapter: createAdapter(peer) });
  io.on("ping", (reply) => reply("pong"));
  const client = connect(`http://127.0.0.1:${(http.address() as AddressInfo).port}`, {
    transports: ["websocket"],
  });
  const heard: string[] = [];
  client.on("news", (name: string, bytes: Buffer) => heard.push(`${name} ${bytes.length}`));
  client.on("ping", (reply) => reply("pong"));
  await new Promise<void>((resolve) => client.once("connect", resolve));
  const close = async (): Promise<void> => {
    client.close();
    await io.close();
    await peer.stop();
  };
  return { peer, io, heard, [Symbol.asyncDispose]: close };
}

export async function mixSocketServers(
  release: BuiltRevision,
  build: BuiltRevision,
): Promise<void> {
  await using old = await startServer(release, []);
  await using first = await startServer(build, [old.peer.address]);
  await using second = await startServer(build, [old.peer.address]);
  const servers = [old, first, second];
  await settle(() =>
    servers.flatMap(({ peer }) => (peer.members().size === 3 ? [] : ["not joined"])),
  );
  for (const [index, { io }] of servers.entries()) {
    io.emit("news", index, Buffer.alloc(200_000));
    deepEqual((await io.fetchSockets()).length, 3);
    deepEqual(await io.serverSideEmitWithAck("ping"), ["pong", "pong"]);
    deepEqual(await io.timeout(20_000).emitWithAck("ping"), ["pong", "pong", "pong"]);
  }
  for (const { heard } of servers) deepEqual(heard, ["0 200000", "1 200000", "2 200000"]);
}
