import { startAdmin } from "gossip/admin";
import { expect, onTestFinished, test } from "vitest";
import { gossip } from "../support/command.js";
import { startPeer } from "../support/peers.js";

test("request, request-any and ask send headers", { timeout: 60_000 }, async () => {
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
