// Checks that one build can read what another build stored: the saved member lists, config files and certificates of
// two agents, and a subscriber's cursor.

import { deepEqual } from "node:assert/strict";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type * as Gossip from "gossip";
import type { BuiltRevision } from "../../scripts/revision.js";
import { atExit } from "../support/at-exit.js";
import { checkedSettings, gossip, load, outputOf, settle, startAgent } from "./build.js";

export async function openStored(release: BuiltRevision, build: BuiltRevision): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), "gossip-"));
  atExit(() => rmSync(folder, { recursive: true, force: true }));
  const certs = join(folder, "certs");
  await outputOf(gossip(release, ["certs", "init", "--dir", certs]));
  const settings = await allSettings(release);
  for (const name of ["a", "b"]) {
    await outputOf(
      gossip(release, ["certs", "issue", name, "--host", "127.0.0.1", "--dir", certs]),
    );
    const own = {
      name,
      dataDir: join(folder, name),
      tlsCa: join(certs, "ca.pem"),
      tlsCert: join(certs, `${name}.pem`),
      tlsKey: join(certs, `${name}-key.pem`),
    };
    writeFileSync(join(folder, `${name}.json`), JSON.stringify({ ...settings, ...own }));
  }
  const config = (name: string) => ["--config", join(folder, `${name}.json`)];

  await using oldA = await startAgent(release, config("a"));
  await using oldB = await startAgent(release, [...config("b"), "--seed", oldA.address]);
  const snapshot = join(folder, "a/snapshot.json");
  const isSaved = () =>
    existsSync(snapshot) && readFileSync(snapshot, "utf8").includes(oldB.address);
  await settle(() => (isSaved() ? [] : ["the release wrote no snapshot"]));
  await Promise.all([oldA.child.stop(), oldB.child.stop()]);

  // The agents have no seeds, so they can find each other only through the member list that the release saved in
  // snapshot.json.
  await using b = await startAgent(build, [...config("b"), "--listen", oldB.address]);
  await using a = await startAgent(build, [...config("a"), "--listen", oldA.address]);
  await settle(() =>
    [a, b].flatMap(({ child }) => (child.stdout.includes('"member-joined"') ? [] : [child.stdout])),
  );
  const files = readdirSync(folder, { recursive: true, encoding: "utf8" });
  deepEqual(
    files.filter((file) => file.includes("aside")),
    [],
  );
  await outputOf(gossip(build, ["certs", "renew", "a", "--dir", certs]));
}

/**
 * Checks that a subscriber on the build `reader` resumes exactly after a cursor that was saved on the build `writer`.
 */
export async function resumeCursor(writer: BuiltRevision, reader: BuiltRevision): Promise<void> {
  const start = async (build: BuiltRevision, ...seeds: string[]): Promise<Gossip.Peer> =>
    (await load(build, "gossip")).Peer.start({
      address: "127.0.0.1:0",
      seeds,
      probeTimeoutMs: 10_000,
    });
  const next = async (peer: Gossip.Peer, from: string) => {
    const signal = AbortSignal.timeout(30_000);
    for await (const event of peer.topic("orders").subscribe({ from, signal })) return event;
    throw new Error(`no message came from ${from}`);
  };
  await using first = await start(writer);
  for (const order of [1, 2]) first.topic("orders").publish(Uint8Array.of(order));
  const { cursor } = await next(first, "retained");
  await using second = await start(reader, first.address);
  const event = await next(second, cursor);
  deepEqual(event.type === "message" ? [...event.value] : event, [2]);
}

/**
 * Returns the contents of a config file with every limit and every setting that has a default, except `advertise` and
 * the names that the release has deprecated.
 */
async function allSettings(release: BuiltRevision): Promise<object> {
  const { DEFAULT_LIMITS } = await load(release, "gossip");
  const settings = await checkedSettings(release);
  const { maxGoneMembers, maxRefutedVerdicts, maxAccusations, ...limits } = DEFAULT_LIMITS;
  const entries = Object.entries(settings)
    .filter(([key, value]) => value !== null && key !== "advertise" && key !== "goneRetention")
    .map(([key, value]) => {
      const isDuration = /(Period|Timeout|Retention|Interval)$/.test(key);
      return [key, isDuration ? `${value}ms` : value];
    });
  return { ...Object.fromEntries(entries), limits };
}
