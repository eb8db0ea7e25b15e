// Runs commands with `--join` beside a replica that serves no admin API.

import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { gossip } from "../../support/command.js";
import { testFolder } from "../../support/folder.js";
import { freePorts, Road } from "../../support/hosts.js";
import { startPeer } from "../../support/peers.js";

const TLS_HANDSHAKE = 0x16;

test("`store get --join` reads a replica's key", async () => {
  const replica = await startPeer();
  await replica.store("sessions").set("ada", 36);
  const env = { GOSSIP_LISTEN: replica.address };
  const ended = await gossip(["store", "get", "sessions", "ada", "--join"], { env });
  expect(ended).toMatchObject({ code: 0, stdout: "36\n", stderr: "" });
});

test("--join reads the address, the cluster's name and the keys from the file in GOSSIP_CONFIG", async () => {
  const [key, folder] = [randomBytes(32).toString("base64"), testFolder()];
  const { address } = await startPeer({ cluster: "shop", keys: [key] });
  const [config, keysFile] = [join(folder, "gossip.json"), join(folder, "keys")];
  writeFileSync(keysFile, key, { mode: 0o600 });
  writeFileSync(config, JSON.stringify({ listen: address, cluster: "shop", keysFile }));
  const { stdout } = await gossip(["members", "--join"], { env: { GOSSIP_CONFIG: config } });
  expect(stdout).toContain(address);
});

test("--join reaches the application in GOSSIP_LISTEN, although GOSSIP_CONFIG describes another cluster", {
  tags: "slow",
}, async () => {
  const [application, agent] = [await startPeer(), await startPeer({ cluster: "infrastructure" })];
  const config = join(testFolder(), "gossip.json");
  writeFileSync(config, JSON.stringify({ cluster: "infrastructure", seeds: [agent.address] }));
  const env = { GOSSIP_LISTEN: application.address, GOSSIP_CONFIG: config };
  const { stdout } = await gossip(["members", "--join"], { env });
  expect(stdout).toContain(application.address);
});

test("--join uses the cluster secret of GOSSIP_CONFIG in its first handshake with the agent at GOSSIP_LISTEN", async () => {
  const [key, folder] = [randomBytes(32).toString("base64"), testFolder()];
  const agent = await startPeer({ keys: [key] });
  const [config, keysFile] = [join(folder, "gossip.json"), join(folder, "keys")];
  writeFileSync(keysFile, key, { mode: 0o600 });
  writeFileSync(config, JSON.stringify({ keysFile }));
  // A slow join also tries the variables alone, without TLS, so only the first connection counts.
  const road = await Road.build();
  road.leadTo(agent.address);
  const env = { GOSSIP_LISTEN: road.address, GOSSIP_CONFIG: config };
  const { stdout } = await gossip(["members", "--join"], { env });
  expect(stdout).toContain(agent.address);
  expect(road.firstBytes[0]).toBe(TLS_HANDSHAKE);
});

test("--join uses the seeds in GOSSIP_CONFIG if nothing listens at GOSSIP_LISTEN", {
  tags: "slow",
}, async () => {
  const { address } = await startPeer({ cluster: "shop" });
  const [port] = await freePorts(1);
  const config = join(testFolder(), "gossip.json");
  writeFileSync(config, JSON.stringify({ cluster: "shop", seeds: [address] }));
  const env = { GOSSIP_LISTEN: `127.0.0.1:${port}`, GOSSIP_CONFIG: config };
  const { stdout } = await gossip(["members", "--join"], { env });
  expect(stdout).toContain(address);
});

test("--join warns of a GOSSIP_CONFIG that it cannot read, and uses the variables", async () => {
  const { address } = await startPeer();
  const env = { GOSSIP_LISTEN: address, GOSSIP_CONFIG: join(testFolder(), "missing.yaml") };
  const { stdout, stderr } = await gossip(["members", "--join"], { env });
  expect(stdout).toContain(address);
  expect(stderr).toContain("GOSSIP_CONFIG is ignored");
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
