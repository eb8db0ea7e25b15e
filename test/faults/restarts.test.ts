// Restarts a peer many times at one address, each time as a new instance. The other members must never remove each
// other, and must end up with the last instance's metadata.

import { fileURLToPath } from "node:url";
import { expect } from "vitest";
import { LOADER, startNode } from "../support/child.js";
import { faultTest } from "./support/fault-test.js";

const RESTARTER = fileURLToPath(new URL("support/restarter.ts", import.meta.url));
const BOOTS = 300;
const HOSTS = 6;

faultTest(
  `when a peer starts ${BOOTS} times at one address, the other members do not remove each other, and all end up with that peer's latest metadata`,
  { tags: "release", hosts: HOSTS, agents: HOSTS - 1 },
  async (cluster) => {
    const { victim: restarted, others } = cluster.roles;
    cluster.sightings.begin(`${BOOTS} boots`);
    const seed = `${cluster.host(1).ip}:7946`;
    const argv = [`${restarted.ip}:7946`, seed, BOOTS, HOSTS, restarted.name].map(String);
    const { namespace } = restarted;
    const child = startNode([...LOADER, RESTARTER, ...argv], { namespace });
    try {
      expect(await child.lines.next()).toBe("all boots done");
      cluster.notes(restarted, String(BOOTS));
      await cluster.agreed(others, cluster.hosts);
    } finally {
      child.kill("SIGKILL");
    }
    cluster.sightings.begin("an agent is started there");
    await cluster.startAgent(restarted);
    await cluster.update();
    await cluster.agreed();
    cluster.expectRemovedOnly([restarted], others);
  },
);
