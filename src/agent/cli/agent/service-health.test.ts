import { GossipError, type PeerInfo, SILENT_LOGGER } from "gossip/internal/peer.js";
import { describe, expect, test } from "vitest";
import { eventually } from "../../../../test/support/eventually.js";
import { type Check, type CheckResult, ServiceHealth, withdrawHealth } from "./service-health.js";

/** A fake peer that records every info and health update. */
class RecordingPeer {
  readonly address = "127.0.0.1:1";
  readonly infos: PeerInfo[] = [];
  readonly faults: (string | undefined)[] = [];
  info: PeerInfo = { name: "a", metadata: { zone: "eu" } };

  updateInfo(info: PeerInfo): void {
    this.info = info;
    this.infos.push(info);
  }

  setHealth(fault?: string): void {
    this.faults.push(fault);
  }
}

/** Returns a check that yields the given results one per call, and then hangs until it is aborted. */
function scripted(results: CheckResult[]): Check {
  return async (signal) => {
    const result = results.shift();
    if (result !== undefined) return result;
    await new Promise((resolve) => signal.addEventListener("abort", resolve));
    return { type: "failing", reason: "was ended" };
  };
}

function failing(reason: string): CheckResult {
  return { type: "failing", reason };
}

function start(peer: RecordingPeer, check: Check, timeoutMs = 60_000): ServiceHealth {
  return new ServiceHealth(peer, { check, intervalMs: 1, timeoutMs, logger: SILENT_LOGGER });
}

describe("the service health that an agent publishes", () => {
  test("an agent publishes its service's health when it switches between passing and failing, but not when only the failure reason changes", async () => {
    const peer = new RecordingPeer();
    const passing: CheckResult = { type: "passing" };
    const results = [passing, passing, failing("a"), failing("b"), passing];
    const health = start(peer, scripted(results));
    await eventually(() => expect(results).toEqual([]));
    await eventually(() => expect(peer.infos).toHaveLength(3));
    await health.stop();
    expect(peer.infos).toEqual([
      { name: "a", metadata: { zone: "eu", health: "passing" } },
      { name: "a", metadata: { zone: "eu", health: "failing", "health-reason": "a" } },
      { name: "a", metadata: { zone: "eu", health: "passing" } },
    ]);
    expect(peer.faults).toEqual([undefined, "a", undefined]);
  });

  test("an agent reports its service as failing if the health check times out, but not if the agent itself stops the check", async () => {
    const peer = new RecordingPeer();
    const late = start(peer, scripted([]), 5);
    await eventually(() => expect(peer.infos).toHaveLength(1));
    await late.stop();
    expect(peer.info.metadata).toMatchObject({ "health-reason": "no answer within 5 ms" });
    const stopped = new RecordingPeer();
    await start(stopped, scripted([])).stop();
    expect(stopped.infos).toEqual([]);
  });

  test("an agent publishes its service's health again after another update removed it from the metadata", async () => {
    const peer = new RecordingPeer();
    const health = start(peer, async () => ({ type: "passing" }));
    await eventually(() => expect(peer.infos).toHaveLength(1));
    peer.info = { name: "b" };
    await eventually(() => expect(peer.info.metadata).toEqual({ health: "passing" }));
    await health.stop();
    withdrawHealth(peer);
    expect(peer.info).toEqual({ name: "b", metadata: {} });
  });

  test("the failure reason that an agent publishes for its service is one line of at most 200 characters", async () => {
    const peer = new RecordingPeer();
    const health = start(peer, scripted([failing(`two\n  lines ${"x".repeat(1_000)}\ud800`)]));
    await eventually(() => expect(peer.infos).toHaveLength(1));
    await health.stop();
    const reason = String(peer.info.metadata?.["health-reason"]);
    expect(reason).toMatch(/^two lines x+…$/);
    expect(Array.from(reason)).toHaveLength(200);
  });

  test("an agent reports its service as failing if the health check throws, and as passing after a later check succeeds", async () => {
    const peer = new RecordingPeer();
    let checks = 0;
    const health = start(peer, async () => {
      checks += 1;
      if (checks === 1) throw new Error("spawn EMFILE");
      return { type: "passing" };
    });
    await eventually(() => expect(peer.infos).toHaveLength(2));
    await health.stop();
    expect(peer.infos[0]?.metadata?.["health-reason"]).toBe("the check cannot run: spawn EMFILE");
    expect(peer.info.metadata).toMatchObject({ health: "passing" });
  });

  test("an agent keeps checking its service even if it fails to publish the result", async () => {
    const peer = new RecordingPeer();
    let refusals = 0;
    peer.updateInfo = () => {
      refusals += 1;
      throw refusals > 1 ? new GossipError("INVALID_INFO", "too large") : new Error("a fault");
    };
    const health = start(peer, async () => ({ type: "passing" }));
    await eventually(() => expect(refusals).toBeGreaterThan(1));
    await health.stop();
  });
});
