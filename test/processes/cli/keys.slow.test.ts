// Tests shared keys on the command line: `keys generate`, GOSSIP_KEYS, --keys-file, and reloading on SIGHUP.

import { once } from "node:events";
import { writeFileSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { createServer } from "node:tls";
import { expect, onTestFinished, test } from "vitest";
import { startAgent } from "../../support/agent.js";
import { TestAuthority } from "../../support/certificates.js";
import { gossip } from "../../support/command.js";
import { testFolder } from "../../support/folder.js";
import { startPeer } from "../../support/peers.js";

const generate = async () => (await gossip(["keys", "generate"])).stdout;

test("an agent loads a new shared key on SIGHUP, and no key appears in its log or in the output of --check", async () => {
  const [old, next] = await Promise.all([generate(), generate()]);
  const file = join(testFolder(), "gossip.keys");
  writeFileSync(file, old, { mode: 0o600 });
  await using agent = await startAgent(["--keys-file", file, "--log-level", "debug"]);
  const peer = await startPeer({ keys: [next] });
  await expect(peer.addSeed(agent.address)).rejects.toThrow("none of our shared keys");
  writeFileSync(file, next + old);
  agent.signal("SIGHUP");
  await agent.says(/^keys reloaded/);
  await peer.waitFor((members) => members.has(agent.address));
  const env = { GOSSIP_KEYS: old };
  const checks = await Promise.all(
    [[], ["--json"]].map((flags) => gossip(["agent", "--check", ...flags], { env })),
  );
  expect(checks[0].stdout).toMatch(/^keys +\[hidden] +GOSSIP_KEYS$/m);
  for (const key of [old, next])
    expect(JSON.stringify([agent.log, checks])).not.toContain(key.trim());
});

test("an agent sends no data to a TLS server without the shared key, even if the process trusts that server's certificate", async () => {
  const { ca, cert, key } = await (await TestAuthority.make()).issue({
    hosts: ["127.0.0.1", "localhost"],
  });
  const trusted = join(testFolder(), "ca.pem");
  writeFileSync(trusted, ca);
  const received: Buffer[] = [];
  const server = createServer({ cert, key }, (socket) => {
    socket.on("data", (data) => received.push(data)).on("error", () => {});
  }).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const seed = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const env = { GOSSIP_KEYS: await generate(), NODE_EXTRA_CA_CERTS: trusted };
  await using agent = await startAgent(["--seed", seed], { env });
  await agent.says(/did not answer.*no shared key/);
  expect(received).toEqual([]);
});
