// The applications of random runs notice what is lost, and what runs twice: with cores that are broken so.

import { afterEach, describe, expect, test, vi } from "vitest";
import type * as IncomingModule from "../../src/requests/core/incoming-requests.js";
import type * as OwnerSetModule from "../../src/routing/core/owner-set.js";
import { MESSAGE_PROMISES } from "../../src/simulator/checkers/violation.js";
import { drawShape } from "../../src/simulator/run-shape.js";
import type * as ReaderModule from "../../src/topics/core/subscriber-queue.js";

const READER = "../../src/topics/core/subscriber-queue.js";
const INCOMING = "../../src/requests/core/incoming-requests.js";
const OWNER_SET = "../../src/routing/core/owner-set.js";
/** One of these runs at least shows what is broken. */
const SEEDS = Array.from({ length: 100 }, (_, seed) => seed)
  .filter((seed) => drawShape({ seed }).hasApplications && drawShape({ seed }).peers <= 12)
  .slice(0, 5);

/** The invariants that the first failing run breaks without any fault, by violations that say so. */
async function brokenInvariants(saying = ""): Promise<string[]> {
  const { runRandom } = await import("../../src/simulator/random-run.js");
  const broken = new Set<string>();
  for (const seed of SEEDS) {
    const { violations } = await runRandom({ seed, faults: [], hasShards: false });
    for (const { invariant, message } of violations)
      if (message.includes(saying)) broken.add(invariant);
    if (broken.size > 0) break;
  }
  return [...broken];
}

/** The invariant of the first violation that says so, in runs small enough to have shards. */
async function firstViolation(saying: string): Promise<string | undefined> {
  const { runRandom } = await import("../../src/simulator/random-run.js");
  for (let seed = 0; seed < 200; seed += 1) {
    const { hasApplications, peers } = drawShape({ seed });
    if (!hasApplications || peers > 6) continue;
    const { violations } = await runRandom({ seed, faults: [] });
    const found = violations.find(({ message }) => message.includes(saying));
    if (found !== undefined) return found.invariant;
  }
  return undefined;
}

afterEach(() => {
  vi.doUnmock(READER);
  vi.doUnmock(INCOMING);
  vi.doUnmock(OWNER_SET);
  vi.restoreAllMocks();
  vi.resetModules();
});

describe("applications of a random run", () => {
  test("find nothing wrong with a sound core", async () => {
    expect(await brokenInvariants()).toEqual([]);
  });

  test("notice a message that is lost without a gap", async () => {
    vi.doMock(READER, async (importOriginal) => {
      const sound = await importOriginal<typeof ReaderModule>();
      return {
        ...sound,
        SubscriberQueue: class extends sound.SubscriberQueue {
          override take(): ReturnType<ReaderModule.SubscriberQueue["take"]> {
            const item = super.take();
            return item?.type === "message" && item.message.sequence === 3 ? super.take() : item;
          }
        },
      };
    });
    expect(await brokenInvariants()).toEqual([MESSAGE_PROMISES[0]]);
  });

  test("notice a log that does not spread, also on a topic that few subscribe to", async () => {
    const { Topics } = await import("../../src/topics/core/topics.js");
    const { onFrame } = Topics.prototype;
    vi.spyOn(Topics.prototype, "onFrame").mockImplementation(function (
      this: unknown,
      link,
      frame,
      now,
    ) {
      const runs = frame.runs?.filter(({ topic }) => topic === "news");
      onFrame.call(this, link, frame.type === "topic-messages" ? { ...frame, runs } : frame, now);
    });
    expect(await brokenInvariants("does not retain")).toEqual([MESSAGE_PROMISES[0]]);
  });

  test("notice messages that differ from peer to peer", async () => {
    const { TopicLog } = await import("../../src/topics/core/topic-log.js");
    const { add } = TopicLog.prototype;
    let count = 0;
    vi.spyOn(TopicLog.prototype, "add").mockImplementation(function (this: unknown, batch) {
      return add.call(this, { ...batch, clock: ++count });
    });
    expect(await brokenInvariants("differ in message")).toEqual([MESSAGE_PROMISES[0]]);
  });

  test("notice a handler whose concurrency is ignored", async () => {
    const { IncomingRequests } = await import("../../src/requests/core/incoming-requests.js");
    const { addHandler } = IncomingRequests.prototype;
    vi.spyOn(IncomingRequests.prototype, "addHandler").mockImplementation(function (
      this: unknown,
      name,
      bounds,
    ) {
      return addHandler.call(this, name, { ...bounds, concurrency: bounds.concurrency + 1 });
    });
    expect(await brokenInvariants("above its concurrency")).toEqual(["questions"]);
  });

  test("notice a retention that keeps too little", async () => {
    const { TopicLog } = await import("../../src/topics/core/topic-log.js");
    const { trim } = TopicLog.prototype;
    vi.spyOn(TopicLog.prototype, "trim").mockImplementation(function (
      this: InstanceType<typeof TopicLog>,
      now,
    ) {
      this.retention = { ...this.retention, messages: 2 };
      trim.call(this, now);
    });
    expect(await brokenInvariants("does not retain")).toEqual([MESSAGE_PROMISES[0]]);
  });

  test("notice a question that runs twice", async () => {
    vi.doMock(INCOMING, async (importOriginal) => {
      const sound = await importOriginal<typeof IncomingModule>();
      return {
        ...sound,
        IncomingRequests: class extends sound.IncomingRequests {
          constructor(context: IncomingModule.IncomingContext) {
            super({
              ...context,
              serve: (request) => {
                context.serve(request);
                context.serve(request);
              },
            });
          }
        },
      };
    });
    expect(await brokenInvariants()).toEqual([MESSAGE_PROMISES[1], MESSAGE_PROMISES[2]]);
  });

  test("notice a map whose merge keeps the first entry", async () => {
    const { MapTable } = await import("../../src/maps/core/map-table.js");
    const { apply } = MapTable.prototype;
    vi.spyOn(MapTable.prototype, "apply").mockImplementation(function (delta, ...rest) {
      const entries = delta.entries.filter(({ key }) => !this.entries.has(key));
      apply.call(this, { ...delta, entries }, ...rest);
    });
    expect(await firstViolation(" reads key-")).toBe("state");
  });

  test("notice a request that runs at another than the owner of its epoch", async () => {
    const { Ownership } = await import("../../src/routing/ownership.js");
    vi.spyOn(Ownership.prototype, "refusalOf").mockReturnValue(undefined);
    expect(await brokenInvariants()).toEqual([MESSAGE_PROMISES[2]]);
  });

  test("notice an epoch that never changes", async () => {
    const { Ownership } = await import("../../src/routing/ownership.js");
    vi.spyOn(Ownership.prototype, "epoch", "get").mockReturnValue("constant");
    expect(await firstViolation("other owners in epoch")).toBe("owners");
  });

  test("notice a shard that opens before its claim is confirmed", async () => {
    const { ShardCandidate } = await import("../../src/shards/core/shard-candidate.js");
    vi.spyOn(ShardCandidate.prototype, "nextRound").mockReturnValue(0);
    expect(await firstViolation("while it was open at")).toBe("shards");
  });

  test("notice a move that drops the state", async () => {
    const { ShardClaims } = await import("../../src/shards/core/shard-claims.js");
    const { onFetched } = ShardClaims.prototype;
    vi.spyOn(ShardClaims.prototype, "onFetched").mockImplementation(function (
      this: unknown,
      shard,
      _state,
      now,
    ) {
      onFetched.call(this, shard, undefined, now);
    });
    expect(await firstViolation("lost its state")).toBe("shards");
  });

  test("notice owners that depend on who is asked", async () => {
    vi.doMock(OWNER_SET, async (importOriginal) => {
      const sound = await importOriginal<typeof OwnerSetModule>();
      let asked = 0;
      return {
        ...sound,
        OwnerSet: class extends sound.OwnerSet {
          override ownerOf(keyHash: number): string | undefined {
            asked += 1;
            return this.ranked(keyHash)[asked % 2];
          }
        },
      };
    });
    expect(await brokenInvariants()).toEqual([MESSAGE_PROMISES[2]]);
  });
});
