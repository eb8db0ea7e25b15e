// Upgrades a cluster of eight members under traffic, one member at a time. The replaced members alternately leave and
// crash.

import { equal } from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { BuiltRevision } from "../../scripts/revision.js";
import { atExit } from "../support/at-exit.js";
import { type Child, fork } from "../support/child.js";
import { bundled, entriesOf, settle } from "./build.js";
import type { View } from "./member.js";

const SIZE = 8;

interface Member {
  readonly name: string;
  readonly address: string;
  readonly child: Child;
}

/**
 * Replaces each member that runs `release` with one that runs `build`. With `inPlace`, each new member takes over the
 * old member's address and data directory. Otherwise each new member joins with the old member as its seed.
 */
export async function upgrade(release: BuiltRevision, build: BuiltRevision, inPlace: boolean) {
  const folder = mkdtempSync(join(tmpdir(), "gossip-"));
  atExit(() => rmSync(folder, { recursive: true, force: true }));
  const program = bundled("member.ts", folder);
  const members = new Set<Member>();
  const stopped = new Set<string>();

  async function start(of: BuiltRevision, index: number, seed?: Member, listen = "127.0.0.1:0") {
    const name = `${of.name}-${index}`;
    const options = {
      address: listen,
      info: { name },
      // A long timeout, because a busy machine can stall a starting process for seconds. A crash is still detected at
      // once, because the port closes.
      probeTimeoutMs: 10_000,
      seeds: seed === undefined ? [] : [seed.address],
      ...(inPlace && { dataDir: join(folder, String(index % SIZE)) }),
    };
    const argv = [entriesOf(of).get("gossip")?.url ?? "", JSON.stringify(options)];
    const child = fork(program, argv);
    const address = await child.call<string>("address");
    const member = { name, child, address };
    members.add(member);
    return member;
  }

  async function stop(member: Member, crashes: boolean): Promise<void> {
    await checkNoFaults([...members], stopped);
    stopped.add(member.name);
    members.delete(member);
    if (!crashes) await member.child.call("leave");
    await member.child.stop();
  }

  try {
    const first = await start(release, 0);
    const others = Array.from({ length: SIZE - 1 }, (_, index) => start(release, index + 1, first));
    // The members in the order in which they are replaced. The loop below appends each new member to this list.
    const line = [first, ...(await Promise.all(others))];
    await checkCluster([...members]);
    for (const [index, old] of line.slice().entries()) {
      const crashes = index % 2 === 1;
      if (inPlace) {
        await stop(old, crashes);
        line.push(await start(build, index + SIZE, line[index + 1], old.address));
      } else {
        line.push(await start(build, index + SIZE, old));
        await checkCluster([...members]);
        await stop(old, crashes);
      }
      await checkCluster([...members]);
      await checkNoFaults([...members], stopped);
    }
  } catch (error) {
    // Add each process's CPU use and stalls to the error, to distinguish a starved process from a lost message.
    const loads = Array.from(members, ({ child }) => child.call("load").catch(String));
    throw new Error(`${error}\n${(await Promise.all(loads)).join("; ")}`, { cause: error });
  } finally {
    await Promise.all(Array.from(members, ({ child }) => child.stop()));
  }
}

/**
 * Waits until every member lists exactly these members, and has received the updates and messages sent so far. Then
 * sends a request between every pair of members.
 */
async function checkCluster(members: readonly Member[]): Promise<void> {
  const sent = await viewsOf(members);
  const names = String(members.map(({ name }) => name).sort());
  await settle(async () =>
    (await viewsOf(members)).flatMap(({ name, listed, received }) => {
      if (String(Object.keys(listed).sort()) !== names)
        return `${name} lists ${Object.keys(listed)}`;
      return sent.flatMap((other) => {
        if ((listed[other.name] ?? 0) < other.tick)
          return `${name} lacks an update of ${other.name}`;
        const isBehind = other.name !== name && (received[other.name] ?? 0) <= other.tick;
        return isBehind ? `${name} lacks a message of ${other.name}` : [];
      });
    }),
  );
  for (const { name, address } of members) {
    const answers = await Promise.all(members.map(({ child }) => child.call("askName", address)));
    for (const answer of answers) equal(answer, name);
  }
}

async function checkNoFaults(members: readonly Member[], stopped: ReadonlySet<string>) {
  const found = (await viewsOf(members)).flatMap(({ name, failed, faults }) => {
    const wronged = Object.keys(failed).filter((other) => !stopped.has(other));
    return [...faults, ...wronged.map((other) => `${name} saw ${other} fail: ${failed[other]}`)];
  });
  if (found.length > 0) throw new Error(found.join("\n"));
}

function viewsOf(members: readonly Member[]): Promise<(Member & View)[]> {
  return Promise.all(
    members.map(async (member) => ({ ...member, ...(await member.child.call<View>("view")) })),
  );
}
