// Kills or suspends an agent's process. The other members must remove it, and it must rejoin afterwards.

import { EventType } from "../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import type { FaultCluster } from "./support/fault-cluster.js";
import { faultTest } from "./support/fault-test.js";

faultTest(
  "when the agent on host h6 is killed with SIGKILL, the other members declare only h6 failed, and h6 rejoins after its restart",
  {},
  async (cluster) => {
    const { victim, others } = cluster.roles;
    cluster.sightings.begin("h6 killed");
    await cluster.kill(victim);
    await cluster.seen(EventType.FAILED, victim, others);
    await cluster.update(others);
    await cluster.agreed(others);
    cluster.sightings.begin("h6 started again");
    await cluster.startAgent(victim);
    await cluster.agreed();
    cluster.expectRemovedOnly([victim], others);
  },
);

for (const seconds of [10, 60]) {
  faultTest(
    `SIGSTOP of h6 for ${seconds} s: while the agent on host h6 is suspended, the other members declare only h6 failed, and h6 rejoins after SIGCONT`,
    { tags: seconds === 60 ? "release" : [] },
    (cluster) => stopFor(cluster, seconds),
  );
}

async function stopFor(cluster: FaultCluster, seconds: number): Promise<void> {
  const { victim, others } = cluster.roles;
  cluster.sightings.begin("h6 stopped");
  cluster.agent(victim).signal("SIGSTOP");
  await cluster.update(others);
  await cluster.seen(EventType.FAILED, victim, others);
  await cluster.agreed(others);
  await cluster.lasted(seconds * 1_000);
  cluster.sightings.begin("h6 goes on");
  cluster.agent(victim).signal("SIGCONT");
  await cluster.agreed();
  await cluster.update();
  await cluster.agreed();
  // The suspended agent must not remove any member when it resumes.
  cluster.expectRemovedOnly([victim], others);
}
