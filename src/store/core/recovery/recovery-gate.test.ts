import { describe, expect, test, vi } from "vitest";
import { decodeFields } from "../../../base/core/json-fields.js";
import { chooseCopy } from "../copy/copy-choice.js";
import { Timers } from "../model/timers.js";
import { RecoveryGate } from "./recovery-gate.js";

const RUNNING = { extent: "whole", isFromDisk: false, isNew: false };
const FROM_DISK = { ...RUNNING, isFromDisk: true };
const PARTIAL = { ...RUNNING, extent: "partial" };
const JUST_CREATED = { ...RUNNING, isNew: true };

/**
 * Builds the announcement that a member publishes in the registry about its own journal and the journals that it waits
 * for. The fields are in wire order.
 */
function fields(
  id: number,
  { hasLostTwo = false, awaited = [], givenUp = [], seenFailing = [] } = {},
) {
  return [id, hasLostTwo, awaited, givenUp, [], false, seenFailing];
}

/**
 * A fake member with a `RecoveryGate`. The gate keeps shards closed while absent members' journals may have newer data.
 * Each method that simulates an event also calls the gate's `update`.
 */
class Member {
  now = 0;
  isSeeking = false;
  changeCount = 0;
  readonly rules = { recoveryMs: 10_000 };
  readonly timers = new Timers();
  readonly announced: unknown[] = [];
  readonly copies = new Map([["self", { state: "current" }]]);
  readonly gate: RecoveryGate;
  readonly #journals: Map<string, string>;
  readonly #statuses = new Map<string, string>();
  #hasAllCopies = false;

  constructor(otherIds: number[] = []) {
    this.#journals = new Map(otherIds.map((id) => [`host-${id}`, JSON.stringify(fields(id))]));
    const membership = {
      address: "self",
      generation: () => 1,
      generationOf: () => 0,
      statusOf: (address: string) => this.#statuses.get(address),
    };
    const context = {
      mesh: { membership },
      isCache: () => false,
      side: { goesOn: true, forgottenDirectories: new Set() },
      registry: {
        set: (_table, _key, bytes) => this.announced.push(decodeFields(bytes)),
        delete: () => this.announced.push("withdrawn"),
      },
      directory: {
        name: "s",
        holders: this.#journals,
        journals: this.#journals,
        hasCompleteCopy: () => this.copies.size > 0,
        hasAllCopies: () => this.#hasAllCopies,
      },
      shardCount: 1,
      rules: this.rules,
      timers: this.timers,
      isSeeking: () => this.isSeeking,
    };
    this.gate = new RecoveryGate(context, () => {
      this.changeCount += 1;
    });
  }

  begin(id: number, roster: number[] = []): this {
    this.gate.restore(roster);
    this.gate.begin(id, this.now);
    return this.at(this.now);
  }

  at(now: number): this {
    this.now = now;
    this.gate.update(now);
    return this;
  }

  hear(announcement: unknown[], address = `host-${announcement[0]}`): boolean {
    this.#journals.set(address, JSON.stringify(announcement));
    this.gate.onAnnouncement(address, this.now);
    return this.gate.update(this.now);
  }

  lose(id: number, status = "failed"): boolean {
    this.#statuses.set(`host-${id}`, status);
    this.#journals.delete(`host-${id}`);
    this.gate.onAnnouncement(`host-${id}`, this.now);
    return this.gate.update(this.now);
  }

  regainAllCopies(): boolean {
    this.#hasAllCopies = true;
    this.gate.onShardsChanged();
    return this.gate.update(this.now);
  }

  verdictOn(copy: typeof RUNNING, wasCurrent = false): string {
    const facts = { ...copy, wasCurrent, unmerged: "nowhere", latest: "present", mayGiveUp: true };
    const choice = chooseCopy({
      ...facts,
      isListed: this.copies.size > 0,
      journals: this.gate.facts,
    });
    if (choice.type === "wait") return "wait";
    return choice.type === "closed" || choice.isUnsure ? "unsure" : "open";
  }
}

/** Returns a member with journal id 1 that has restarted alone, and remembers the journals 2 and 3 of other members. */
function restarted(): Member {
  return new Member().begin(1, [2, 3]);
}

/**
 * Returns a member with journal id 1 that has been running alongside the members with journal ids 2 to 4. The members
 * whose ids are in `failedIds` have failed.
 */
function survivorOf(...failedIds: number[]): Member {
  const member = new Member([2, 3, 4]).begin(1);
  for (const id of failedIds) member.lose(id);
  return member;
}

describe("a member's list of known journals", () => {
  test("a store's recovery logic remembers the other members' journal ids, and its update() returns true when it learns a new id", () => {
    const member = new Member([2]).begin(1);
    expect([3, 3, 0].map((id) => member.hear(fields(id)))).toEqual([true, false, false]);
    expect(member.gate.roster).toEqual([2, 3]);
    expect(member.gate.update(0)).toBe(false);
  });

  test("a restarted member keeps its saved list of the other members' journal ids, both while and after it loads its own journal", () => {
    const { gate } = new Member();
    expect(gate.roster).toEqual([]);
    gate.restore([2]);
    expect(gate.roster).toEqual([2]);
    gate.begin(1, 0);
    expect(gate.roster).toEqual([2]);
  });

  test.each([
    ["during", 0],
    ["after", 10_000],
  ])(
    "a member stops tracking failed members' journals as soon as every shard is fully replicated again (%s the wait for those journals)",
    (_, now) => {
      const member = survivorOf(2, 3).at(now);
      expect(member.gate.roster).toEqual([2, 3, 4]);
      expect(member.regainAllCopies()).toBe(true);
      expect([member.gate.roster, member.verdictOn(FROM_DISK)]).toEqual([[4], "open"]);
      expect(member.announced.at(-1)).toEqual(fields(1));
    },
  );

  test("a restarted member keeps tracking missing members' journals until its wait for them times out, even if every shard is fully replicated", () => {
    const member = restarted();
    member.regainAllCopies();
    expect(member.gate.roster).toEqual([2, 3]);
    expect(member.at(10_000).gate.roster).toEqual([]);
  });
});

describe("after a restart", () => {
  test("after a restart, a shard loaded from disk stays closed until all previously known members return with their journals, even at new addresses", () => {
    const member = restarted();
    member.hear(fields(2));
    expect([member.verdictOn(FROM_DISK), member.gate.awaitedCount]).toEqual(["wait", 1]);
    member.hear(fields(3), "elsewhere");
    expect([member.verdictOn(FROM_DISK), member.timers.nextAtMs]).toEqual(["open", Infinity]);
  });

  test.each([
    ["has stayed in a running process's memory", "open", RUNNING],
    ["was never complete", "wait", PARTIAL],
    ["has just opened empty", "wait", JUST_CREATED],
  ])(
    "while a restarted member waits for other members to return with their journals, a shard whose copy %s must %s",
    (_, verdict, copy) => {
      expect(restarted().verdictOn(copy)).toBe(verdict);
    },
  );

  test("after a restart, a shard that has merged an up-to-date copy opens without waiting for other members to return with their journals", () => {
    expect(restarted().verdictOn(FROM_DISK, true)).toBe("open");
  });

  test.each([
    [undefined, 120_500],
    [3_000, 3_500],
  ])(
    "a restarted member stops waiting for other members' journals on time, even if one of them returns just before the deadline (recoveryMs: %s, deadline: %i ms)",
    (recoveryMs, endMs) => {
      const member = new Member().at(500);
      member.rules.recoveryMs = recoveryMs;
      member
        .begin(1, [2, 3])
        .at(endMs - 1)
        .hear(fields(2));
      expect([member.verdictOn(FROM_DISK), member.timers.nextAtMs]).toEqual(["wait", endMs]);
      expect(member.at(endMs).verdictOn(FROM_DISK)).toBe("unsure");
    },
  );

  test("a restarted member that has not found its cluster yet keeps waiting beyond the timeout for other members to return with their journals", () => {
    const member = restarted();
    member.isSeeking = true;
    member.at(10_000);
    expect([member.verdictOn(FROM_DISK), member.timers.nextAtMs]).toEqual(["wait", 21_000]);
  });

  test("a shard loaded from disk stops being flagged as possibly stale when the missing members return with their journals, even after the timeout", () => {
    const member = restarted().at(10_000);
    for (const id of [2, 3]) member.hear(fields(id));
    expect(member.verdictOn(FROM_DISK)).toBe("open");
  });

  test("a restarted member stops waiting for a missing member's journal when another member announces that it has stopped waiting for that journal", () => {
    const member = restarted();
    member.hear(fields(4, { givenUp: [3] }));
    expect(member.verdictOn(FROM_DISK)).toBe("wait");
    member.hear(fields(2, { awaited: [3], givenUp: [9] }));
    expect(member.verdictOn(FROM_DISK)).toBe("unsure");
    expect(member.announced.at(-1)).toEqual(fields(1, { givenUp: [3] }));
  });
});

describe("in a running cluster", () => {
  test("shards with a complete copy in memory open without waiting when only one member with a journal has failed", () => {
    const member = survivorOf(2);
    const verdicts = [RUNNING, JUST_CREATED, PARTIAL].map((copy) => member.verdictOn(copy));
    expect(verdicts).toEqual(["open", "open", "wait"]);
    expect(member.announced).toEqual([fields(1)]);
  });

  test("a shard without an up-to-date copy stays closed after two members with journals fail, until one of those members returns", () => {
    const member = survivorOf(2, 3);
    expect([member.verdictOn(RUNNING), member.verdictOn(RUNNING, true)]).toEqual(["wait", "open"]);
    expect(member.announced.at(-1)).toEqual(fields(1, { hasLostTwo: true, awaited: [2, 3] }));
    member.hear(fields(2));
    expect(member.verdictOn(RUNNING)).toBe("open");
  });

  test.each([
    ["opens if the only missing member was seen to fail", [2, 3], [3], "open"],
    ["waits if the only missing member was not seen to fail", [2, 3], [], "wait"],
    ["waits if two members are missing, and one was seen to fail", [2, 3, 4], [3], "wait"],
    ["waits if two members are missing, and both were seen to fail", [2, 3, 4], [3, 4], "wait"],
  ])("a restarted member's shard %s", (_, roster, seenFailing, verdict) => {
    const member = new Member().begin(1, roster);
    member.hear(fields(2, { seenFailing }));
    expect(member.verdictOn(FROM_DISK)).toBe(verdict);
  });

  test("shards stay open after one member with a journal fails, even if other members then leave, change journal id, or fail without a journal", () => {
    const member = survivorOf(2);
    member.lose(3, "left");
    member.hear(fields(5), "host-4");
    member.hear(fields(0));
    member.lose(0);
    expect(member.verdictOn(RUNNING)).toBe("open");
  });

  test("a store extends its wait for failed members to return with their journals only once, when the first of them restarts", () => {
    const member = survivorOf(2, 3).at(1_000);
    member.hear(fields(4));
    member.hear(fields(0, { hasLostTwo: true }));
    member.lose(9);
    expect(member.timers.nextAtMs).toBe(10_000);
    member.at(2_000).hear(fields(2));
    member.at(3_000).hear(fields(5));
    expect(member.timers.nextAtMs).toBe(12_000);
  });

  test("a shard that was just created empty does not serve while a restarted member still waits for other members to return with their journals", () => {
    const member = survivorOf();
    member.hear(fields(5, { awaited: [1, 2, 6] }));
    expect([member.verdictOn(JUST_CREATED), member.gate.awaitedCount]).toEqual(["wait", 1]);
    member.hear(fields(6));
    expect(member.verdictOn(JUST_CREATED)).toBe("open");
  });

  test("a shard without an up-to-date copy stays closed when another member reports that two members with journals have failed", () => {
    const member = survivorOf();
    member.hear(fields(2, { hasLostTwo: true, awaited: [5, 6] }));
    expect(member.verdictOn(RUNNING)).toBe("wait");
    expect(member.verdictOn(JUST_CREATED, true)).toBe("open");
  });

  test("a store's recovery logic leaves its timer alone if shards change while no member's journal is missing", () => {
    const member = survivorOf();
    member.timers.set = vi.fn();
    member.at(1).regainAllCopies();
    expect(member.timers.set).not.toHaveBeenCalled();
  });

  test("a store's recovery logic reports a member's failure or a timeout as a change only if it may alter which shards are allowed to open", () => {
    const member = survivorOf();
    const counts = [2, 3, 4].map((id) => {
      member.lose(id);
      return member.changeCount;
    });
    expect([...counts, member.at(10_000).changeCount]).toEqual([2, 3, 3, 4]);
  });
});

describe("journal announcements", () => {
  test("a member that is loading its journal asks the other members to wait for that journal until loading has finished", () => {
    const member = new Member();
    member.gate.announceLoading(1, 0);
    member.hear(fields(2));
    member.begin(1, [2, 3]);
    expect(member.announced).toEqual([fields(0, { awaited: [1] }), fields(1, { awaited: [3] })]);
  });

  test("a member that fails to load its journal withdraws its announcement that the journal is being loaded", () => {
    const member = new Member();
    member.gate.announceLoading(1, 0);
    expect(member.begin(0).announced.at(-1)).toBe("withdrawn");
  });

  test("a member that keeps no journal announces which other members' journals it is waiting for, and withdraws the announcement when the wait ends", () => {
    const member = new Member([2, 3]).begin(0);
    for (const id of [2, 3]) member.lose(id);
    member.regainAllCopies();
    expect(member.announced).toEqual([
      fields(0, { hasLostTwo: true, awaited: [2, 3] }),
      "withdrawn",
    ]);
  });

  test("a member announces that it awaits a departed member's journal only if some shard has no copy left", () => {
    const member = new Member([2, 3]).begin(1);
    member.lose(2, "left");
    expect(member.announced.at(-1)).toEqual(fields(1));
    member.copies.clear();
    member.lose(3, "left");
    expect(member.announced.at(-1)).toEqual(fields(1, { awaited: [2, 3] }));
  });

  test("a member announces at most 200 journals of other members that it is waiting for, and at most 200 that it has stopped waiting for", () => {
    const roster = Array.from({ length: 201 }, (_, index) => index + 2);
    const named = roster.slice(0, 200);
    const { announced } = new Member().begin(1, roster).at(10_000);
    expect(announced).toEqual([fields(1, { awaited: named }), fields(1, { givenUp: named })]);
  });

  test.each([
    ["is the member's own", fields(0, { awaited: [5] }), "self"],
    ["has no fields", [], "other"],
    [
      "has the member's own journal id and invalid lists",
      [1, false, [0, -1, 1.5, "5", null], 5],
      "other",
    ],
  ])(
    "a store's member ignores an announcement about journals if the announcement %s",
    (_, announcement, address) => {
      const member = new Member().begin(1);
      member.hear(announcement, address);
      expect([member.verdictOn(FROM_DISK), member.gate.roster]).toEqual(["open", []]);
    },
  );
});

test.each([
  [[], false],
  [[true, true], true],
  [[true, false], false],
  [[true, undefined], false],
])(
  "a member with a slow disk may suspend journaling only if all other holders report fast disks (their reports: %j, may suspend: %s)",
  (others, mayYield) => {
    const member = new Member().begin(1);
    for (const [index, isQuick] of others.entries())
      member.hear([2 + index, false, [], [], [], isQuick]);
    expect(member.gate.areOthersQuick).toBe(mayYield);
  },
);

test("a member names an absent journal once a shard waits for it, so that a member with hold: false loads it", () => {
  const member = survivorOf(2);
  const awaited = () => member.announced.at(-1)[2];
  expect(awaited()).toEqual([]);
  member.gate.onNeeded(member.now);
  member.at(member.timers.nextAtMs);
  expect(awaited()).toEqual([2]);
});
