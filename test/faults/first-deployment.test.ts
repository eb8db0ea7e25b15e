// Runs the manual's production program on hosts that have no advertise address configured. Also runs
// `gossip doctor` on a cluster whose members are separated by firewalls.

import { fileURLToPath } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { startNode } from "../support/child.js";
import { gossip } from "../support/command.js";
import { eventually } from "../support/eventually.js";
import { blocksOf } from "../support/markdown.js";
import { type Host, Network } from "./support/network.js";
import { runCommand } from "./support/run-command.js";

const ROOT = fileURLToPath(new URL("../..", import.meta.url));
const [PROGRAM] = blocksOf("docs/operate/deploys.md", "js");
const REPORT = `console.log([...(await peer.waitFor((members) => members.size === 3)).keys()].sort().join());`;
const CLI = `${ROOT}dist/cli/main.js`;

function run({ namespace }: Host, argv: string[], env: NodeJS.ProcessEnv = {}) {
  const child = startNode(argv, { namespace, cwd: ROOT, env });
  onTestFinished(() => child.stop());
  return child;
}

test("the manual's production program detects its advertise address and forms an encrypted cluster", async () => {
  await using network = await Network.build(4);
  const [first, second, third, outsider] = network.hosts as Host[];
  // Add a second private address, like the one that Docker's bridge adds.
  for (const { namespace } of [first, third])
    await runCommand("ip", ["-n", namespace, "address", "add", "172.17.0.1/32", "dev", "lo"]);
  const argv = ["--input-type=module", "--eval", `${PROGRAM}${REPORT}`];
  const plain = { GOSSIP_LISTEN: "0.0.0.0:7946", GOSSIP_SEEDS: `${first.ip}, ${second.ip}` };
  const env = { ...plain, GOSSIP_KEYS: (await gossip(["keys", "generate"])).stdout };
  const stranger = run(outsider, [CLI, "agent", "--admin", "none"], plain);
  const members = [first, second, third];
  for (const child of members.map((host) => run(host, argv, env)))
    expect(await child.lines.next()).toBe(members.map(({ ip }) => `${ip}:7946`).join());
  await stranger.lines.next((line) => line.includes("did not answer"));

  const { stderr } = await run(third, argv, { GOSSIP_LISTEN: "0.0.0.0:7947" }).ended;
  expect(stderr).toMatch(
    /possible addresses \(172\.17\.0\.1 \(lo\), 10\.66\.0\.3 \(\w+\)\): set it/,
  );
}, 60_000);

test("`gossip doctor` reports whether a firewall blocks connections between two members in one direction or in both", async () => {
  await using network = await Network.build(5);
  const [first, a, b, c, d] = network.hosts as Host[];
  const flags = ["agent", "--listen", "0.0.0.0", "--seed", first.ip, "--name", ""];
  for (const host of network.hosts) run(host, [CLI, ...flags]);
  await eventually(async () => {
    expect((await run(first, [CLI, "members"]).ended).stdout).toContain("5 live");
  }, 40_000);
  await network.filter(b, "in", `ip saddr ${a.ip} tcp dport 7946 drop`);
  await network.cut(c, { direction: "in", others: [d] });
  const { code, stdout } = await run(first, [CLI, "doctor"]).ended;
  expect(stdout).toContain(`one-way  ${a.ip}:7946: it cannot connect to ${b.ip}:7946, which can`);
  expect(stdout).toContain(`cut  ${c.ip}:7946: it and ${d.ip}:7946 cannot connect to each other`);
  expect(code).toBe(5);
}, 90_000);
