// Tests how a new pod starts beside a pod that is terminating or gone.

import { expect, onTestFinished, test, vi } from "vitest";
import { readinessOf } from "../../src/adapters/http.js";
import { kubernetesPods } from "../../src/peer/discovery/kubernetes-pods.js";
import { Peer } from "../../src/peer/peer.js";
import { Simulator } from "../../src/simulator/index.js";
import { KubernetesClient } from "../../src/transport/kubernetes-client.js";
import { settle } from "./support/settle.js";

/** Starts an old and a new pod. The API lists the old one with `status`, or not at all once that is undefined. */
async function twoPods(status, { seedOf = (source) => source, ready } = {}) {
  const options = { cluster: "shop", ready };
  const sim = new Simulator({ seed: 1, peers: 2, start: "stopped", options });
  const [old, next] = sim.peers;
  const listed = { status };
  const rowOf = ({ address }, text) => ({ cells: [address.split(":")[0], text] });
  const call = vi.spyOn(KubernetesClient.prototype, "call").mockImplementation(async () => ({
    columnDefinitions: [{ name: "IP" }, { name: "Status" }],
    rows: [rowOf(next, "Running"), ...(listed.status ? [rowOf(old, listed.status)] : [])],
  }));
  const source = kubernetesPods({ selector: "app=shop", server: "https://127.0.0.1:1" });
  const list = () => source(new AbortController().signal);
  // The first listing imports the client, which takes real time.
  await list();
  onTestFinished(async () => {
    // List no pods, to clear the process-wide record of terminating pods for the next test.
    listed.status = undefined;
    await list();
    call.mockRestore();
  });
  sim.restart(old, { seeds: [] });
  await sim.runForAsync(5_000);
  const startNext = () => {
    // The simulator takes no seed sources, so add one to this start.
    vi.spyOn(Peer, "startIn").mockImplementationOnce((setup) => {
      const suggested = { get: () => next.peer.seeds()[0].source.addresses };
      Object.assign(setup.environment, { suggested });
      return Peer.startIn({
        ...setup,
        options: { ...setup.options, seedSources: [seedOf(source)] },
      });
    });
    sim.restart(next, { seeds: [] });
  };
  return { sim, old, next, listed, startNext };
}

async function crashDuringJoin({ sim, old, next, startNext }) {
  startNext();
  const stage = () => next.peer.health().stage;
  for (let step = 0; step < 1_000 && stage() === "seeking"; step += 1) await sim.runForAsync(0.1);
  expect(stage()).toBe("met");
  sim.crash(old);
}

test.each([
  ["Terminating", "alone"],
  ["Running", "seeking"],
])(
  "if a source that wraps kubernetesPods lists a silent pod that is %s, the new pod is %s",
  async (status, stage) => {
    const seedOf = (source) => async () => [...(await source(new AbortController().signal))];
    const { sim, old, next, startNext } = await twoPods(status, { seedOf });
    sim.pause(old);
    startNext();
    await sim.runForAsync(30_000);
    expect(next.peer.health().stage).toBe(stage);
  },
);

test.each([
  ["Terminating", undefined],
  ["Terminating", "auto"],
  [undefined, undefined],
])(
  "a new pod starts if the old pod dies during its join, and is then listed as %s (ready: %s)",
  async (status, ready) => {
    const pods = await twoPods("Terminating", { ready });
    await crashDuringJoin(pods);
    pods.listed.status = status;
    const { peer } = pods.next;
    await settle(pods.sim, peer.ready({ timeoutMs: 30_000 }));
    await settle(pods.sim, peer.store("sessions").set("ada", 1));
    expect(readinessOf(peer)).toEqual({ isReady: true });
    expect(peer.health().warnings).toBeUndefined();
  },
);

test("a new pod waits, and is not ready, if a pod that should be running dies during its join", async () => {
  const pods = await twoPods("Running");
  await crashDuringJoin(pods);
  await pods.sim.runForAsync(30_000);
  expect(pods.next.peer.health().stage).toBe("met");
  expect(readinessOf(pods.next.peer).isReady).toBe(false);
});
