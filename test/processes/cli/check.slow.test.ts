// Runs `gossip check` against peers that are set up as in production.

import { optionsFromEnv } from "gossip";
import { expect, test, vi } from "vitest";
import { gossip } from "../../support/command.js";
import { eventually } from "../../support/eventually.js";
import { freePorts } from "../../support/hosts.js";
import { startPeer } from "../../support/peers.js";

/** Starts a replica on each machine, and returns the variables of the first. */
async function replicas(machines, changes = {}) {
  const addresses = (await freePorts(machines.length)).map((port) => `127.0.0.1:${port}`);
  const variables = machines.map((machine, index) => ({
    NODE_ENV: "production",
    GOSSIP_LISTEN: addresses[index],
    GOSSIP_SEEDS: addresses[0],
    GOSSIP_METADATA: `machine=${machine}`,
    ...changes,
  }));
  const peers = await Promise.all(variables.map((each) => startPeer(optionsFromEnv(each))));
  await Promise.all(peers.map((peer) => peer.store("sessions").ready()));
  await peers[0].store("sessions").set("ada", 1);
  return { peers, env: variables[0] };
}

test("after a crash, four concurrent runs of `gossip check` pass with a note, but `gossip doctor` fails", async () => {
  const { peers, env } = await replicas(["a", "b", "c"]);
  await peers[2].stop();
  await eventually(() => expect(peers[0].members().size).toBe(2));
  const checks = await Promise.all([1, 2, 3, 4].map(() => gossip(["check"], { env })));
  for (const { code, stdout } of checks) {
    expect(stdout).toMatch(/^passed.*\nstore "sessions" survives one crash.*note +failed /s);
    expect(code).toBe(0);
  }
  expect(await gossip(["doctor", "--join"], { env })).toMatchObject({ code: 1 });
});

test("`gossip check` fails for a shared machine or a skipped wait for a successor, which the doctor only notes", async () => {
  const { env } = await replicas(["a", "a"], { GOSSIP_SUCCESSOR_WAIT: "0s" });
  const risks = ["one-machine", "no-successor-wait", "no-successor-wait"].map((check) => ({
    check,
  }));
  const check = await gossip(["check", "--json"], { env });
  expect([check.code, JSON.parse(check.stdout).findings]).toMatchObject([1, risks]);
  const doctor = await gossip(["doctor", "--join", "--strict", "--json"], { env });
  const notes = risks.toSpliced(1, 0, { check: "two-holders" });
  expect(JSON.parse(doctor.stdout).setup.notes).toMatchObject(notes);
});

test("the doctor does not say that `gossip check` would fail for a note that it accepts", async () => {
  const { env } = await replicas(["a", "b"]);
  const { stdout } = await gossip(["doctor", "--join"], { env });
  expect(stdout).toMatch(/two-holders.*found nothing but notes\n$/s);
});

test("`gossip check` fails for a store that nobody holds", async () => {
  const { peers, env } = await replicas(["a", "b"]);
  peers[1].store("carts", { hold: false, onError() {} });
  const { code, stdout } = await gossip(["check", "--timeout", "1s"], { env });
  expect([code, stdout]).toEqual([1, expect.stringContaining('"carts": no member holds it')]);
});

test("`gossip check` fails for an arbiter that cannot be reached, and does not show its password", async () => {
  const [port] = await freePorts(1);
  const GOSSIP_ARBITER = `postgres://shop:open-sesame@127.0.0.1:${port}/shop`;
  const { env } = await replicas(["a", "b"], { GOSSIP_ARBITER });
  const { code, stdout, stderr } = await gossip(["check", "--timeout", "1s"], { env });
  expect([code, stdout]).toEqual([1, expect.stringContaining("the arbiter cannot be used")]);
  const settings = await gossip(["agent", "--check", "--json"], { env });
  expect(settings.stdout).toContain("arbiter");
  expect(stdout + stderr + settings.stdout).not.toContain("open-sesame");
});

test("`gossip check` waits for a store's backups", async () => {
  const { peers, env } = await replicas(["a", "b"]);
  await peers[0].store("late").set("ada", 1);
  const failed = await gossip(["check", "--timeout", "1s"], { env });
  expect(failed).toMatchObject({ code: 1, stdout: expect.stringMatching(/^failed: store/) });
  using reports = vi.spyOn(peers[0].runtime.checks, "report");
  const waiting = gossip(["check"], { env });
  await eventually(() => expect(reports).toHaveBeenCalled());
  peers[1].store("late");
  expect(await waiting).toMatchObject({ code: 0 });
});

test("concurrent diagnosis requests share one report, even if one request is aborted", async () => {
  const peer = await startPeer();
  using reports = vi.spyOn(peer.runtime.checks, "report");
  const quitter = new AbortController();
  const ask = (signal?) => peer.request(peer.address, "gossip/diagnosis", undefined, { signal });
  const quit = ask(quitter.signal).catch(() => {});
  const answers = Promise.all(Array.from({ length: 8 }, () => ask()));
  await eventually(() => expect(peer.runtime.features.requests.handlers.isWorking).toBe(true));
  quitter.abort();
  await Promise.all([quit, answers]);
  expect(reports).toHaveBeenCalledTimes(1);
});
