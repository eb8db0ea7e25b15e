// Two agents of a release write their files. Two agents of another build then start from those files.

import { deepEqual } from "node:assert/strict";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { BuiltRevision } from "../../scripts/revision.js";
import { atExit } from "../support/at-exit.js";
import { entriesOf, gossip, outputOf, settle, startAgent } from "./build.js";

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

  // Without seeds, only the snapshot can bring them together.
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

/** A config file with every limit of the release, and every setting that has a default. */
async function allSettings(release: BuiltRevision): Promise<object> {
  const checked: Record<string, { value: unknown }> = JSON.parse(
    await outputOf(gossip(release, ["agent", "--check", "--json"])),
  );
  const { DEFAULT_LIMITS } = await import(entriesOf(release).get("gossip")?.url ?? "");
  const entries = Object.entries(checked)
    .filter(([key, { value }]) => value !== null && key !== "advertise")
    .map(([key, { value }]) => {
      const isDuration = /(Period|Timeout|Retention|Interval)$/.test(key);
      return [key, isDuration ? `${value}ms` : value];
    });
  return { ...Object.fromEntries(entries), limits: DEFAULT_LIMITS };
}
