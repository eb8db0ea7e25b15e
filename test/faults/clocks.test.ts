// Sets a host's wall clock forward and back, both while the host's peer runs and before the peer starts. The peer's
// timers must not jump, and a restarted process must replace its predecessor regardless of the two processes' clock
// times.

import { rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { timestampMs } from "@bufbuild/protobuf/wkt";
import { expect } from "vitest";
import type { Member } from "../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import type { FaultCluster } from "./support/fault-cluster.js";
import { faultTest } from "./support/fault-test.js";
import type { Host } from "./support/network.js";

/** The path of libfaketime in Debian's package. The dynamic loader expands `$LIB`. */
const LIBRARY = "/usr/$LIB/faketime/libfaketimeMT.so.1";
const HOUR_MS = 3_600_000;
const FAULT_MS = 10_000;

for (const hours of [12, -12]) {
  const direction = hours > 0 ? "forward" : "back";
  faultTest(
    `when the wall clock of host h6 is set ${direction} by 12 hours and then corrected, no running member is removed, and h6 rejoins after each restart`,
    {
      env: withClock,
      prepare: async (network, folder) => {
        for (const host of network.hosts) await setClock(folder, host, 0);
        return undefined;
      },
    },
    (cluster) => jump(cluster, hours),
  );
}

async function jump(cluster: FaultCluster, hours: number): Promise<void> {
  const { victim, others } = cluster.roles;
  cluster.sightings.begin("the clock of h6 jumps");
  await setClock(cluster.folder, victim, hours);
  await cluster.update();
  await cluster.agreed();
  await cluster.until(async () => expect(await hoursAtUpdate(cluster, victim)).toBe(hours));
  await cluster.lasted(FAULT_MS);
  cluster.expectRemovedOnly([]);
  cluster.sightings.begin("h6 killed, and started again by that clock");
  await cluster.restartVictim();
  await cluster.agreed();
  if (hours > 0) expect(await hoursAtStart(cluster, victim)).toBe(hours);
  cluster.sightings.begin("its clock set right, h6 killed and started again");
  await setClock(cluster.folder, victim, 0);
  await cluster.restartVictim();
  await cluster.agreed();
  await cluster.update();
  await cluster.agreed();
  cluster.expectRemovedOnly([victim], others);
}

function withClock(host: Host, folder: string): Readonly<Record<string, string>> {
  return {
    LD_PRELOAD: LIBRARY,
    FAKETIME_TIMESTAMP_FILE: clockFile(folder, host),
    // Makes libfaketime reread the file on every clock read, so that the test can change the time while the agent runs.
    FAKETIME_NO_CACHE: "1",
    DONT_FAKE_MONOTONIC: "1",
  };
}

async function setClock(folder: string, host: Host, hours: number): Promise<void> {
  // Replace the file atomically, because the agent may read it at any moment and must never find it empty.
  const file = clockFile(folder, host);
  await writeFile(`${file}.next`, `${hours < 0 ? "" : "+"}${hours}h`);
  await rename(`${file}.next`, file);
}

function clockFile(folder: string, { name }: Host): string {
  return join(folder, `${name}.clock`);
}

/**
 * Returns by how many hours the clock on host `by` differs from real time. It reads the timestamp that the agent on
 * that host gave to the latest change of member h1.
 */
async function hoursAtUpdate(cluster: FaultCluster, by: Host): Promise<number> {
  return hoursFromNow((await memberAt(cluster, by, cluster.host(1))).changedAt);
}

/** Returns the start time of the agent on host `of`, in hours from now, according to the member list on host h1. */
async function hoursAtStart(cluster: FaultCluster, of: Host): Promise<number> {
  return hoursFromNow((await memberAt(cluster, cluster.host(1), of)).startedAt);
}

async function memberAt(cluster: FaultCluster, by: Host, of: Host): Promise<Member> {
  const members = await cluster.agent(by).members();
  const member = members.find(({ info }) => info?.name === of.name);
  if (member === undefined) throw new Error(`${by.name} does not list ${of.name}`);
  return member;
}

function hoursFromNow(at: Member["startedAt"]): number {
  if (at === undefined) throw new Error("there is no time");
  return Math.round((timestampMs(at) - Date.now()) / HOUR_MS);
}
