import { expect, onTestFinished, test } from "vitest";
import { ROOT } from "../../scripts/revision.js";
import { eventually } from "../support/eventually.js";
import { portOf } from "../support/hosts.js";
import { seededRandom } from "../support/seeded-random.js";
import { buildAgent } from "./agent-program.js";
import { ATTACKS } from "./http2-attacks.js";
import { Agents } from "./measure.js";

const HEAP_GROWTH = 1.1;
/**
 * The factor by which resident memory may grow. It is generous because on some versions of Node the allocator is slow
 * to return free memory to the system.
 */
const RESIDENT_GROWTH = 1.5;
const SETTLE_BOUND_MS = 60_000;

test("an agent keeps its member list and leaks no memory under attacks with malformed HTTP/2", {
  tags: "release",
  timeout: 240_000,
}, async () => {
  const program = await buildAgent(ROOT);
  const agent = await Agents.start(program, 1);
  onTestFinished(() => agent.kill());
  const [address] = agent.started.addresses;
  const friends = await Agents.start(program, 2, address);
  onTestFinished(() => friends.kill());
  const attack = async (seed) => {
    for (const each of Object.values(ATTACKS)) await each(portOf(address), seededRandom(seed));
  };
  const settled = async () => {
    const seen = await agent.look("settle");
    expect(seen).toMatchObject({ links: 2, peers: [{ listed: { length: 3 } }] });
    return seen;
  };

  // Run all attacks twice as a warm-up, so that all code is compiled and all long-lived state is allocated before the
  // baseline memory is measured.
  await attack(1);
  await attack(2);
  const before = await eventually(settled, SETTLE_BOUND_MS);
  await attack(3);
  await eventually(async () => {
    const after = await settled();
    expect(after.tooFast).toBeGreaterThan(before.tooFast);
    expect(after.heapBytes).toBeLessThanOrEqual(HEAP_GROWTH * before.heapBytes);
    expect(after.residentBytes).toBeLessThanOrEqual(RESIDENT_GROWTH * before.residentBytes);
  }, SETTLE_BOUND_MS);
});
