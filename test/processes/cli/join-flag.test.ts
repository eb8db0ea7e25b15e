// Runs commands with `--join` beside a replica that serves no admin API.

import { expect, test } from "vitest";
import { gossip } from "../../support/command.js";
import { startPeer } from "../../support/peers.js";

test("`store get --join` reads a replica's key", async () => {
  const replica = await startPeer();
  await replica.store("sessions").set("ada", 36);
  const env = { GOSSIP_LISTEN: replica.address };
  const ended = await gossip(["store", "get", "sessions", "ada", "--join"], { env });
  expect(ended).toMatchObject({ code: 0, stdout: "36\n", stderr: "" });
});

test("`members --join` does not list its own peer", async () => {
  const { address } = await startPeer();
  const { stdout } = await gossip(["members", "--join", "--json"], {
    env: { GOSSIP_LISTEN: address },
  });
  expect(JSON.parse(stdout)).toMatchObject({ members: [{ address }], counts: { live: 1 } });
});

test("a command that concerns the agent itself refuses --join", async () => {
  const { code, stderr } = await gossip(["leave", "--join"]);
  expect(code).toBe(2);
  expect(stderr).toContain("leave out --join");
});

test("the error for a missing agent repeats the command with --join", async () => {
  const env = { GOSSIP_ADMIN: "127.0.0.1:1" };
  const { stderr } = await gossip(["store", "get", "my carts", "--", "-1"], { env });
  expect(stderr).toContain("run: gossip store get 'my carts' --join -- -1\n");
});
