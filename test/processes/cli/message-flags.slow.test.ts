import { startAdmin } from "gossip/admin";
import { expect, onTestFinished, test } from "vitest";
import { gossip, gossipChild } from "../../support/command.js";
import { startPeer } from "../../support/peers.js";

test("`gossip request`, `request-any` and `ask` send the headers given with --message-header", async () => {
  const peer = await startPeer();
  const admin = await startAdmin(peer, { address: "127.0.0.1:0" });
  onTestFinished(() => admin.close());
  peer.handle("echo", {}, (_, { headers }) => headers);
  const flags = [
    "echo",
    "--message-header",
    "a=b=c",
    "--message-header",
    "d=",
    "--admin",
    new URL(admin.url).host,
  ];
  for (const command of [["request", peer.address], ["request-any", "--near", "zone"], ["ask"]]) {
    const { code, stdout } = await gossip([...command, ...flags]);
    expect(code).toBe(0);
    expect(JSON.parse(stdout.slice(stdout.indexOf("{")))).toEqual({ a: "b=c", d: "" });
  }
});

test("`gossip subscribe --pattern --ready` receives an unretained message that is published after the command has reported that it is ready", async () => {
  const reader = await startPeer();
  const writer = await startPeer({ seeds: [reader.address] });
  const [readerHost = "", writerHost = ""] = await Promise.all(
    [reader, writer].map(async (peer) => {
      await peer.waitFor((members) => members.size === 2);
      const admin = await startAdmin(peer, { address: "127.0.0.1:0" });
      onTestFinished(() => admin.close());
      return new URL(admin.url).host;
    }),
  );
  const subscribing = ["subscribe", "room.*", "--pattern", "--ready", "--count", "1", "--json"];
  await using subscriber = gossipChild([...subscribing, "--admin", readerHost]);
  expect(JSON.parse(await subscriber.lines.next())).toHaveProperty("ready");
  const flags = ["--no-retain", "--flush", "--message-header", "a=b", "--admin", writerHost];
  expect((await gossip(["publish", "room.7", "1", ...flags])).code).toBe(0);
  expect(JSON.parse(await subscriber.lines.next())).toMatchObject({
    topic: "room.7",
    message: { headers: { a: "b" } },
  });
  expect(writer.topic("room.7").inspect().latest).toEqual([]);
});
