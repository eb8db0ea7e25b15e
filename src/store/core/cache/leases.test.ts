import { describe, expect, test } from "vitest";
import { clockAt } from "../model/store-frames.js";
import { LeasePrefetch } from "./lease-prefetch.js";
import { LEASE_WAIT_MS, Leases } from "./leases.js";

/** Creates a member with a link to each of `holders`. `asked` records the lease requests that the member has sent. */
function member(holders = ["a"], prefetch = new LeasePrefetch()) {
  const asked: string[] = [];
  const queued: string[] = [];
  const frames = [];
  const clock = { now: 0, offsetMs: 1e9 };
  const channelTo = (address: string) => ({
    address,
    send: (frame) => {
      frames.push(frame);
      queued.push(`${frame.kind} ${address} at ${frame.id - clockAt(0)}`);
    },
  });
  const channels = new Map(holders.map((address) => [address, channelTo(address)]));
  const context = {
    mesh: { membership: { address: "self" }, blocked: new Set() },
    directory: { isReplaceable: true, candidates: new Map(channels) },
    side: { prevailsWith: (others) => others.length > 0 },
    wallClockMs: () => clock.now + clock.offsetMs,
    wake: () => asked.push(...queued.splice(0)),
    channelTo: (address: string) => channels.get(address),
  };
  const leases = new Leases(context, prefetch);
  const use = (now: number, from = "a") => {
    clock.now = now;
    return leases.use(leases.of(channels.get(from)), now);
  };
  const answer = (askedAtMs: number, now: number, refusal = {}) => {
    const frame = { id: clockAt(askedAtMs), allowsCache: true, allowsOwn: true, ...refusal };
    leases.onLease(channels.get("a"), { kind: "lease", ...frame }, now);
  };
  const useOwn = (now: number) => leases.useOwn(now, now);
  const grant = (granter: string, askedAtMs: number, now: number) => {
    const frame = { kind: "lease", id: clockAt(askedAtMs), allowsOwn: true };
    leases.onLease(channels.get(granter), frame, now);
  };
  return { leases, context, channels, clock, asked, frames, use, useOwn, answer, grant };
}

describe.each([
  ["a member's near cache", "use", "allowsCache"],
  ["a holder's reads of its own shards", "useOwn", "allowsOwn"],
] as const)("a lease for %s", (_, method, permission) => {
  test("a member that has no read lease requests one at its first read, and that read is not yet covered by the lease", () => {
    const { [method]: use, asked } = member();
    expect(use(5)).toBe(false);
    expect(asked).toEqual(["renew a at 5"]);
  });

  test("a read lease expires 250 ms after it was requested, even if the grant arrives late", () => {
    const { [method]: use, answer } = member();
    answer(1_000, 1_200);
    expect([use(1_249), use(1_250), use(1_000 + LEASE_WAIT_MS)]).toEqual([true, false, false]);
  });

  test("a read lease expires 250 ms after its grant arrives if the request timestamp that the grant echoes is in the future", () => {
    const { [method]: use, answer } = member();
    answer(9_000, 0);
    expect([use(249), use(250)]).toEqual([true, false]);
  });

  test("a read in the last 100 ms of a lease requests a renewal", () => {
    const { [method]: use, answer, asked } = member();
    answer(0, 1);
    for (const now of [150, 151, 152]) use(now);
    expect(asked).toEqual(["renew a at 151"]);
  });

  test("a refused renewal neither extends nor ends a read lease", () => {
    const { [method]: use, answer } = member();
    answer(0, 1);
    answer(200, 201, { [permission]: false });
    expect([use(249), use(250)]).toEqual([true, false]);
  });
});

test("a near-cache lease from one holder does not cover the entries cached from another holder", () => {
  const { use, answer } = member(["a", "b"]);
  answer(0, 1);
  expect([use(2, "a"), use(2, "b")]).toEqual([true, false]);
});

test("a lease request is retried 40 ms after a refused request, and one second after an unanswered request", () => {
  const { use, answer, asked } = member();
  answer(0, 10, { allowsCache: false });
  for (const now of [39, 40, 1_039, 1_040]) use(now);
  expect(asked).toEqual(["renew a at 40", "renew a at 1040"]);
});

test.each([
  [16, false],
  [15, true],
  [-5_000, true],
])(
  "a forward jump of the wall clock by more than 15 ms invalidates a near-cache lease (jump: %i ms, lease still valid: %s)",
  (jumpMs, isValid) => {
    const { use, answer, clock } = member();
    use(0);
    answer(0, 1);
    clock.offsetMs += jumpMs;
    expect([use(50), use(100)]).toEqual([isValid, isValid]);
  },
);

test("a near-cache lease that was requested before the machine slept is invalid, and one requested after waking is valid", () => {
  const { use, answer, clock } = member();
  use(0);
  clock.offsetMs += 5_000;
  use(0);
  answer(0, 1);
  expect(use(1)).toBe(false);
  answer(40, 41);
  expect(use(41)).toBe(true);
});

test("a shard holder needs no read lease for its own shards if no other member could take them over", () => {
  const { useOwn, context, asked } = member();
  context.directory.isReplaceable = false;
  context.side.prevailsWith = () => true;
  expect([useOwn(0), asked]).toEqual([true, []]);
});

test("a shard holder may answer a delayed read after its lease has expired, if the lease was valid when the read was issued", () => {
  const { leases, answer } = member();
  answer(0, 900);
  expect(leases.useOwn(249, 900)).toBe(true);
});

test("a holder's read lease is not shortened when the grant of an earlier request arrives late", () => {
  const { useOwn, answer } = member();
  answer(100, 101);
  answer(0, 102);
  expect(useOwn(349)).toBe(true);
});

test("a holder's read lease is valid only once enough holders have granted it to form the larger side", () => {
  const { leases, context, grant, useOwn, asked } = member(["self", "a", "b", "c", "d"]);
  context.side.prevailsWith = (others) => others.length > 1;
  leases.keepers = () => ["c", "d"];
  useOwn(0);
  expect(asked).toEqual(["renew a at 0", "renew b at 0", "renew c at 0", "renew d at 0"]);
  const isValidAfter = (granter) => {
    grant(granter, 0, 1);
    return useOwn(1);
  };
  expect(["a", "a", "b"].map(isValidAfter)).toEqual([false, false, true]);
});

test("in a large cluster, a holder requests its read lease from the members with copies of its shards, and needs all their grants", () => {
  const { leases, context, grant, useOwn, asked } = member([..."abcdefghijk"]);
  context.side.prevailsWith = (others) => others.length > 5;
  leases.keepers = () => ["j", "k"];
  useOwn(0);
  expect(asked).toEqual(["renew j at 0", "renew k at 0"]);
  const isValidAfter = (granter) => {
    grant(granter, 0, 1);
    return useOwn(1);
  };
  expect(["j", "k"].map(isValidAfter)).toEqual([false, true]);
});

test("a holder does not request a lease from itself, or from members that are blocked or unlinked", () => {
  const { useOwn, context, channels, asked } = member(["self", "blocked", "unlinked", "a", "b"]);
  context.mesh.blocked.add("blocked");
  channels.delete("unlinked");
  useOwn(0);
  expect(asked).toEqual(["renew a at 0", "renew b at 0"]);
});

test.each([
  ["another member could replace it", true, () => true],
  ["it is no quorum by itself", false, (others) => others.length > 0],
])("a holder needs a read lease if %s", (_, isReplaceable, prevailsWith) => {
  const { useOwn, context } = member();
  context.directory.isReplaceable = isReplaceable;
  context.side.prevailsWith = prevailsWith;
  expect(useOwn(0)).toBe(false);
});

test("a holder's read lease runs from the oldest grant that it needs, in whatever order the grants arrive", () => {
  const { leases, context, useOwn, grant } = member(["a", "b", "c"]);
  context.side.prevailsWith = (others) => others.length > 1;
  leases.keepers = () => ["a", "b", "c"];
  grant("a", 100, 101);
  grant("b", 50, 102);
  expect([useOwn(299), useOwn(300)]).toEqual([true, false]);
  grant("c", 200, 301);
  expect([useOwn(349), useOwn(350)]).toEqual([true, false]);
});

test("a lease request says whether it is only for the holder's own shards", () => {
  const { use, useOwn, frames } = member();
  use(0);
  useOwn(1_000);
  expect(frames.map(({ isForOwn }) => isForOwn)).toEqual([false, true]);
});

test("a holder asks at most nine members at once, and the remaining ones 40 ms later", () => {
  const { useOwn, asked } = member([..."abcdefghijk"]);
  for (const now of [0, 39, 40]) useOwn(now);
  expect(asked.slice(8)).toEqual(["renew i at 0", "renew j at 40", "renew k at 40"]);
});

test("a cluster of nine holders is small, so a holder asks them all", () => {
  const { leases, useOwn, asked } = member([..."abcdefghi"]);
  leases.keepers = () => ["a"];
  useOwn(0);
  expect(asked).toHaveLength(9);
});

test("a holder whose read lease has expired awaits the linked keepers that have not answered its request", () => {
  const { leases, useOwn, grant } = member(["answered", "silent"]);
  leases.keepers = () => ["answered", "silent", "unlinked"];
  expect(leases.awaited(0)).toEqual([]);
  useOwn(0);
  grant("answered", 0, 1);
  expect([leases.awaited(249), leases.awaited(250)]).toEqual([[], ["silent"]]);
});

test("a holder that no longer needs a read lease awaits no keeper, and may answer anyone", () => {
  const { leases, context, useOwn } = member();
  leases.keepers = () => ["a"];
  useOwn(0);
  context.directory.isReplaceable = false;
  context.side.prevailsWith = () => true;
  expect([leases.awaited(1), leases.isValidFor({ isOwn: true }, 1)]).toEqual([[], true]);
});

describe("the prefetch of leases", () => {
  /** Creates a peer whose stores have each used and received a lease at time 0. */
  function peer(storeCount = 1) {
    const prefetch = new LeasePrefetch();
    const stores = Array.from({ length: storeCount }, () => member(["a", "unused"], prefetch));
    for (const { use, answer, asked } of stores) {
      use(0);
      answer(0, 1);
      asked.length = 0;
    }
    /** Makes a call, and returns the number of lease requests that it causes. */
    const call = (now: number, name = "increment") => {
      for (const { clock } of stores) clock.now = now;
      prefetch.onCall({ name }, now);
      return stores.flatMap(({ asked }) => asked.splice(0)).length;
    };
    return { ...stores[0], call };
  }

  test("a call renews the used leases of all stores, unless there are more than 16", () => {
    expect([peer(16).call(400), peer(17).call(400)]).toEqual([16, 0]);
  });

  test("a call renews only an ending lease, and only after a pause of more than 100 ms", () => {
    const { call } = peer();
    expect([call(150), call(250), call(351)]).toEqual([0, 0, 1]);
  });

  test("a touch neither renews a lease nor ends a pause", () => {
    const { call } = peer();
    expect([call(400, "touch"), call(401)]).toEqual([0, 1]);
  });

  test("a lease is no longer prefetched a minute after a read last needed it", () => {
    const { call } = peer();
    expect([call(58_000), call(60_000)]).toEqual([1, 0]);
  });

  test("a lease is prefetched at most four times between two reads", () => {
    const { call, use, asked } = peer();
    expect([1, 2, 3, 4, 5].map((turn) => call(5_000 * turn))).toEqual([1, 1, 1, 1, 0]);
    use(30_000);
    asked.length = 0;
    expect(call(35_000)).toBe(1);
  });

  test("a sleep ends a prefetched lease, even if the wall clock was set back earlier", () => {
    const { call, answer, use, clock } = peer();
    clock.offsetMs -= 1_000;
    call(10_000);
    answer(10_000, 10_001);
    clock.offsetMs += 400;
    expect(use(10_002)).toBe(false);
  });

  test("the lease of a closed link is not prefetched", () => {
    const { call, leases, channels } = peer();
    leases.forget(channels.get("a"));
    expect(call(400)).toBe(0);
  });
});

describe("a holder without a lease of its own", () => {
  const READERS = {
    holder: { isOwn: false, address: "a" },
    caller: { isOwn: false, address: "caller" },
    itself: { isOwn: true, address: "self" },
  };

  function holder() {
    const rig = member();
    rig.context.directory.isAdmitted = (address) => address !== "caller";
    return rig;
  }

  test.each([
    ["holder", true],
    ["caller", false],
    ["itself", false],
  ])(
    "a shard holder without a read lease answers a read only if another holder sent it (reader: '%s', answered: %s)",
    (reader, isAllowed) => {
      const { leases, answer } = holder();
      expect(leases.mayAnswer(READERS[reader], 0, 0)).toBe(isAllowed);
      answer(0, 1);
      expect(leases.mayAnswer(READERS[reader], 249, 900)).toBe(true);
    },
  );

  test("a holder can check whether it may answer a reader without requesting a lease", () => {
    const { leases, answer, asked } = holder();
    answer(0, 1);
    expect(leases.isValidFor(READERS.caller, 249)).toBe(true);
    expect(leases.isValidFor(READERS.caller, 250)).toBe(false);
    expect([leases.isValidFor(READERS.holder, 250), asked]).toEqual([true, []]);
  });

  test("a holder without a read lease still grants near-cache leases to other holders, but not to non-holders", () => {
    const { leases, asked } = holder();
    expect([leases.mayRenew(READERS.holder, 0), asked]).toEqual([true, []]);
    expect(leases.mayRenew(READERS.caller, 0)).toBe(false);
  });

  test("a shard holder grants a non-holder a near-cache lease only while the holder's own read lease is valid", () => {
    const { leases, answer, asked } = holder();
    answer(0, 1);
    expect([leases.mayRenew(READERS.caller, 50), asked]).toEqual([true, ["renew a at 50"]]);
    expect(leases.mayRenew(READERS.caller, 250)).toBe(false);
  });
});
