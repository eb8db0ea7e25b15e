// Tests that the simulator's invariant checkers can fail. Each checker must catch a deliberately broken variant of the
// library, and the unmodified library must pass the same scenarios.
// @module-tag release

import { expect, onTestFinished, test, vi } from "vitest";
import { RecordSum } from "../../../src/base/core/members/fingerprint.js";
import { OwnRecord } from "../../../src/base/core/members/own-record.js";
import * as counters from "../../../src/base/core/node-counters.js";
import * as timing from "../../../src/base/core/timing/native-timing.js";
import { Calls } from "../../../src/legacy/core/calls.js";
import { DeadCorrections } from "../../../src/legacy/core/dead-corrections.js";
import * as legacyTable from "../../../src/legacy/core/legacy-table.js";
import * as outgoing from "../../../src/legacy/core/outgoing-records.js";
import * as precedence from "../../../src/legacy/core/precedence.js";
import * as thirdParty from "../../../src/legacy/core/third-party-records.js";
import { MapTable } from "../../../src/maps/core/map-table.js";
import * as detector from "../../../src/membership/core/detection/detector.js";
import { ReachabilityChecks } from "../../../src/membership/core/detection/reachability-checks.js";
import * as suspicion from "../../../src/membership/core/detection/suspicion-timeout.js";
import * as dials from "../../../src/membership/core/discovery/dial-queue.js";
import { Congestion } from "../../../src/membership/core/links/congestion.js";
import * as hello from "../../../src/membership/core/links/hello-validation.js";
import { LinkTable } from "../../../src/membership/core/links/link-table.js";
import { Node } from "../../../src/membership/core/node.js";
import * as overlay from "../../../src/membership/core/overlay/neighbour-links.js";
import { RumorQueue } from "../../../src/membership/core/replication/rumor-queue.js";
import * as refutation from "../../../src/membership/core/self/refutation.js";
import { RejoinBackoff } from "../../../src/membership/core/self/rejoin-backoff.js";
import { History } from "../../../src/membership/core/table/history.js";
import * as events from "../../../src/membership/core/table/member-events.js";
import { deadRecord } from "../../../src/membership/core/table/member-record.js";
import { MembershipTable } from "../../../src/membership/core/table/membership-table.js";
import * as merge from "../../../src/membership/core/table/merge.js";
import * as ownMember from "../../../src/membership/core/table/own-member.js";
import * as recordHash from "../../../src/membership/core/table/record-hash.js";
import { Sketch } from "../../../src/membership/core/table/sketch.js";
import { TableDigest } from "../../../src/membership/core/table/table-digest.js";
import { WallClock } from "../../../src/membership/core/table/wall-clock.js";
import { MeshCore } from "../../../src/mesh/core/mesh-core.js";
import { NativeEngine } from "../../../src/peer/engine/native-engine.js";
import { Peer } from "../../../src/peer/peer.js";
import * as incoming from "../../../src/requests/core/incoming-requests.js";
import { OwnerSet } from "../../../src/routing/core/owner-set.js";
import { Ownership } from "../../../src/routing/ownership.js";
import { ShardCandidate } from "../../../src/shards/core/shard-candidate.js";
import { ShardClaims } from "../../../src/shards/core/shard-claims.js";
import * as rules from "../../../src/simulator/checkers/native-rules.js";
import { INVARIANTS } from "../../../src/simulator/checkers/violation.js";
import { LocalCopies } from "../../../src/store/core/backup/local-copies.js";
import { Channel } from "../../../src/store/core/channels/channel.js";
import { StoreDirectory } from "../../../src/store/core/directory/store-directory.js";
import { ShardJobs } from "../../../src/store/core/holder/shard-jobs.js";
import { TopicLog } from "../../../src/topics/core/state/topic-log.js";
import { SubscriberQueue } from "../../../src/topics/core/subscribing/subscriber-queue.js";
import { PING_PERIOD_MS, SCENARIOS } from "./checker-scenarios.js";

// Disable the library's internal assertions, which would stop a broken variant before a checker could catch it.
vi.mock("../../../src/base/core/assert.js");

/** Redefines a method or getter of a class, or an export of a module, until the test ends. */
function redefine(owner, name, change) {
  const target = owner.prototype ?? owner;
  const sound = target[Symbol.toStringTag] ? { value: target[name] } : descriptorOf(target, name);
  const define = (descriptor) =>
    void Object.defineProperty(target, name, { configurable: true, ...descriptor });
  define(change(sound.get ?? sound.value, sound.get ? "get" : "value"));
  onTestFinished(() => define(sound));
}

function descriptorOf(target, name) {
  if (target === null) throw new Error(`there is no member ${name} to break`);
  const found = Object.getOwnPropertyDescriptor(target, name);
  return found ?? descriptorOf(Object.getPrototypeOf(target), name);
}

/**
 * Replaces a method, getter or function until the test ends. `broken` receives the original, the arguments and the
 * instance.
 */
function patch(owner, name, broken) {
  redefine(owner, name, (sound, kind) => ({
    [kind](...args) {
      return broken(sound.bind(this), args, this);
    },
  }));
}

/**
 * Replaces a constructor until the test ends. `broken` receives a function that calls the original constructor, and the
 * arguments.
 */
function construct(module, name, broken) {
  redefine(module, name, (Sound) => ({
    value: new Proxy(Sound, {
      construct: (_, args) => broken((...all) => new Sound(...all), args),
    }),
  }));
}

const stub = (owner, name, result?) => () => patch(owner, name, () => result);

/** Returns a function that patches the class `name` of `module`, so that `change` is applied to each new instance. */
const alter = (module, name, change) => () =>
  construct(module, name, (make, args) => {
    const instance = make(...args);
    change(instance, args[0]);
    return instance;
  });

/**
 * Patches a protocol module's handler for internal events (`facts`) of `type`, so that `more` is called after the
 * original handler.
 */
function after({ facts }, type, more) {
  const handle = facts[type];
  facts[type] = (fact, now) => {
    handle?.(fact, now);
    more(fact, now);
  };
}

/**
 * Returns a function that patches the peers' event emitter. Each membership event of `type` is then replaced by the
 * events that `replace` returns.
 */
const emitting = (type, replace) => () =>
  construct(events, "MemberEvents", (make, [emit]) =>
    make((event) => {
      for (const each of event.type === type ? replace(event) : [event]) emit(each);
    }),
  );

const unlimitedDials = (limit) => () =>
  construct(dials, "DialQueue", (make, [limits, ...rest]) =>
    make({ ...limits, [limit]: Number.MAX_SAFE_INTEGER }, ...rest),
  );

function declareFailed({ table, history, wallClock, rumorSender }, address, now) {
  const record = table.live(address)?.record;
  if (record === undefined) return;
  const reason = "it does not answer";
  history.add(address, { type: "declared-failed", reason }, now);
  rumorSender.announce(deadRecord(record, "failed", wallClock.expiry(now)), now, reason);
}

function patchMerge(broken) {
  patch(merge, "mergeRecords", broken);
  // Patch the checker too, because its `merge` field holds the unpatched `mergeRecords` that it originally imported.
  alter(rules, "NativeRules", (checker) => Object.assign(checker, { merge: merge.mergeRecords }))();
}

function sendAllRecords() {
  for (const name of ["recordsFor", "answerTo"]) {
    patch(outgoing, name, (_, [, own, members]) => {
      const records = [own];
      members.appendRecords(records, () => false);
      return records;
    });
  }
}

const caught = new Set();

/**
 * Declares a test that injects a bug into the library with `breakCore`, runs the scenario, and expects a violation of
 * `invariant`. The violation's message must contain `saying`, which distinguishes checks that share an invariant's
 * name.
 */
function catches(invariant, fault, scenario: keyof typeof SCENARIOS, breakCore, saying = "") {
  caught.add(invariant);
  test(`the simulator's "${invariant}" checker reports a violation for a deliberately broken peer that ${fault} (scenario: ${scenario})`, async () => {
    breakCore();
    const isSought = (each) => each.invariant === invariant && each.message.includes(saying);
    expect(await SCENARIOS[scenario](isSought)).toContainEqual(expect.toSatisfy(isSought));
  });
}

test.each(Object.entries(SCENARIOS))(
  "the simulator's invariant checkers report no violation for unmodified peers in the scenario %s",
  async (_, run) => {
    expect(await run(() => true)).toEqual([]);
  },
);

test("each of the simulator's invariant checkers is tested against at least one deliberately broken peer", () => {
  expect(caught).toEqual(new Set(INVARIANTS));
});

// The next tests cover the invariants on the internal state of peers that use the native protocol.

catches("owner-writes", "raises the versions of others", "writes", () =>
  patch(MembershipTable, "merge", (sound, [record], { own }) =>
    sound(record.address === own.address ? record : { ...record, version: record.version | 1 }),
  ),
);
catches("owner-writes", "raises the incarnation of a member that it hears from", "split", () =>
  patch(MembershipTable, "onReached", (sound, [address], table) => {
    const record = table.get(address)?.record;
    sound(address);
    if (record?.status !== "failed") return;
    table.merge({ ...record, incarnation: record.incarnation + 1, status: "live", expiresAt: 0 });
  }),
);
catches("owner-writes", "prefers the earlier boot", "restarts", () =>
  patchMerge((sound, [a, b]) => {
    if (a.generation === b.generation) return sound(a, b);
    return a.generation < b.generation ? a : b;
  }),
);
catches("owner-writes", "writes two infos at one version", "writes", () =>
  patch(ownMember, "writeInfo", (sound, [own, info]) => {
    const record = { ...sound(own, info).record, version: own.version };
    return { record, sent: ownMember.wholeRecord(record) };
  }),
);
catches("returns-by-itself", "forgets dead members early", "crash", () =>
  patch(MembershipTable, "forgetExpired", (sound, [minutes]) => sound(minutes + 100_000)),
);
catches("returns-by-itself", "gives tombstones a wrong expiry", "crash", () =>
  patch(WallClock, "expiry", (sound, [now]) => sound(now) + 1),
);
catches("merge-order", "keeps the status that it merged last", "leave", () =>
  patchMerge((sound, [a, b]) => (a.status === b.status ? sound(a, b) : b)),
);
catches("fingerprint", "keeps old records in the digest", "crash", stub(TableDigest, "subtract"));
catches("fingerprint", "keeps old records in the sketch", "crash", stub(Sketch, "subtract"));
catches("fingerprint", "leaves the info out of the hash", "lastMomentWrite", () =>
  patch(recordHash, "hashOf", (sound, [record]) =>
    sound({ ...record, name: "", version: 0, metadata: new Map() }),
  ),
);
catches("agreement", "never dials dead members", "split", stub(dials.DialQueue, "suggest"));
catches(
  "no-false-removal",
  "declares a member failed when asked to probe it",
  "lateProbes",
  alter(detector, "Detector", ({ frames }, context) => {
    frames["indirect-probe"] = (_, { address }, now) => declareFailed(context, address, now);
  }),
);
catches(
  "no-false-removal",
  "declares a member failed when its link breaks",
  "resets",
  alter(detector, "Detector", ({ facts }, context) => {
    facts["peer-lost"] = ({ address }, now) => declareFailed(context, address, now);
  }),
);
catches("no-false-removal", "forgets live members", "forgetLive", stub(Node, "lists", false));
catches("limits", "keeps all dead members", "massCrash", stub(MembershipTable, "forgetExcess"));
catches("limits", "accepts every link", "massJoin", stub(LinkTable, "isFull", false));
catches("limits", "holds all metadata", "tooMuchMetadata", () =>
  patch(MembershipTable, "hasRoomForMetadata", () => true),
);
catches("original-unharmed", "echoes a legacy peer's record", "restartedOriginal", sendAllRecords);

// The next tests cover the invariants on the internal state of peers that use the legacy protocol.

const { LegacyTable } = legacyTable;

catches("owner-writes", "raises relayed versions", "legacy writes", () =>
  patch(LegacyTable, "acceptRelayed", (sound, [held, record]) =>
    sound(held, { ...record, version: record.version + 1 }),
  ),
);
catches("owner-writes", "replaces newer records by older ones", "legacy lossyWrites", () =>
  patch(LegacyTable, "adoptFirstHand", (_, args, table) => table.acceptRelayed(...args)),
);
catches("owner-writes", "lowers its own version", "legacy writes", () =>
  patch(OwnRecord, "updateInfo", (sound, args, own) => {
    sound(...args);
    own.record = { ...own.record, version: own.record.version - 100 };
  }),
);
catches(
  "returns-by-itself",
  "lists relayed members without a dial",
  "legacy crash",
  alter(thirdParty, "ThirdPartyRecords", (records, { members, own }) => {
    const learn = records.learn.bind(records);
    records.learn = (record, now) => {
      const isKnown = members.live(record.address) || record.address === own.record.address;
      if (isKnown || record.deleted) learn(record, now);
      else members.join(record.address, { record, source: "relayed" });
    };
  }),
);
catches("merge-order", "keeps the first of two equal versions", "legacy quickRestarts", () => {
  patch(precedence, "comparePrecedence", (_, [a, b]) => a.record.version - b.record.version);
  patch(precedence, "mergeClaims", (_, [a, b]) => (a.record.version >= b.record.version ? a : b));
});
catches("fingerprint", "keeps old records in the sum", "legacy crash", stub(RecordSum, "subtract"));
catches("agreement", "never dials dead members", "legacy split", stub(dials.DialQueue, "suggest"));
catches("no-false-removal", "removes a member after one late answer", "legacy lateAnswers", () =>
  patch(Calls, "end", (sound, [callId]) => {
    const call = sound(callId);
    return call && { ...call, isPing: true };
  }),
);
catches("limits", "queues every address", "legacy slowMassJoin", unlimitedDials("maxCandidates"));
catches("limits", "dials all at once", "legacy slowMassJoin", unlimitedDials("maxDials"));
catches("limits", "keeps all dead members", "legacy massCrash", () =>
  construct(legacyTable, "LegacyTable", (make, [options]) =>
    make({ ...options, limits: { ...options.limits, maxDeadMembers: Number.MAX_SAFE_INTEGER } }),
  ),
);
catches("original-unharmed", "echoes a legacy peer", "legacy restartedOriginal", sendAllRecords);

// The next tests cover the membership guarantees that applications and operators can observe.

catches("own-words", "keeps its old name", "writes", () =>
  patch(ownMember, "writeInfo", (sound, [own, info]) => sound(own, { ...info, name: own.name })),
);
catches("own-words", "keeps deleted keys", "writes", () =>
  patch(ownMember, "writeInfo", (sound, [own, info]) => {
    const held = Array.from(own.metadata, ([key, { value }]) => [key, value]);
    return sound(own, { ...info, metadata: { ...Object.fromEntries(held), ...info.metadata } });
  }),
);
const drop = () => [];
const repeat = (event) => [event, event];
const asFailure = ({ member }) => [{ type: "member-failed", member, reason: "it said goodbye" }];
catches("event-stream", "reports no updates", "writes", emitting("member-updated", drop));
catches("event-stream", "reports joins twice", "writes", emitting("member-joined", repeat));
catches("event-stream", "reports no suspicions", "shortStall", emitting("member-suspected", drop));
catches("leave-is-a-leave", "reports a failure", "leave", emitting("member-left", asFailure));
catches("leave-is-a-leave", "records a failure", "leave", () =>
  patch(MembershipTable, "merge", (sound, [record, ...rest], { own }) => {
    const hasLeft = record.status === "left" && record.address !== own.address;
    return sound(hasLeft ? { ...record, status: "failed" } : record, ...rest);
  }),
);
catches("promised-times", "sends no rumors", "writes", stub(RumorQueue, "add"));
catches("promised-times", "ignores link breaks", "crash", stub(ReachabilityChecks, "onLinkBroken"));
catches("promised-times", "takes a pause for lasting congestion", "secondPause", () =>
  patch(Congestion, "onAnswer", (sound, [address, tookMs, now], congestion) => {
    if (!congestion.isSlow(address)) sound(address, tookMs, now);
  }),
);
catches("declared-by-most", "needs only one watcher", "crashFarFromMost", () =>
  patch(suspicion, "confirmationsNeeded", () => 1),
);
catches(
  "declared-by-most",
  "trusts its own probes alone",
  "islet",
  alter(detector, "Detector", (module, context) =>
    after(module, "probe-missed", ({ address }, now) => {
      if (context.table.live(address)?.isSuspected) declareFailed(context, address, now);
    }),
  ),
);
catches("rest", "probes eight times too often", "rest", () =>
  patch(timing, "nativeTiming", (sound, args) => ({
    ...sound(...args),
    pingPeriodMs: PING_PERIOD_MS / 8,
  })),
);
catches(
  "rest",
  "keeps dialling a neighbour",
  "rest",
  alter(overlay, "NeighbourLinks", (module, { table, control }) => {
    let openAtMs = 0;
    after(module, "settled", (_, now) => {
      const [neighbour] = table.neighbours();
      if (neighbour === undefined || now < openAtMs) return;
      openAtMs = now + 2 * PING_PERIOD_MS;
      control.open(neighbour, { type: "other" }, true, now);
    });
  }),
);
catches(
  "rest",
  "suspects members that answer",
  "rest",
  alter(detector, "Detector", (module) => {
    const { "probe-answered": onAnswered, "probe-missed": onMissed } = module.facts;
    let suspectAtMs = 0;
    after(module, "probe-answered", (answered, now) => {
      if (now < suspectAtMs) return;
      suspectAtMs = now + PING_PERIOD_MS;
      onMissed({ type: "probe-missed", address: answered.address }, now);
      onAnswered(answered, now);
    });
  }),
);
catches(
  "rest",
  "rewrites its own record in each period",
  "rest",
  alter(refutation, "Refutation", (module, { table, rumorSender }) => {
    module.onPeriod = (now) =>
      rumorSender.announce({ ...table.own, version: table.own.version + 1 }, now);
  }),
);
catches(
  "truth",
  "counts no stalls",
  "longStall",
  alter(counters, "NodeCounters", (instance) =>
    Object.defineProperty(instance, "stalls", { get: () => 0, set: () => {} }),
  ),
);
catches("truth", "keeps no history", "crash", stub(History, "of", []));
catches("truth", "reports that it has not joined", "writes", () =>
  patch(Peer, "health", (sound) => ({ ...sound(), isJoined: false })),
);
catches("truth", "counts one member too many", "writes", () =>
  patch(NativeEngine, "stats", (sound, args) => {
    const stats = sound(...args);
    return { ...stats, liveMembers: stats.liveMembers + 1 };
  }),
);
catches("recovery", "backs off after a stall", "repeatedStalls", () => {
  patch(RejoinBackoff, "hasFailedLately", () => true);
  patch(RejoinBackoff, "begin", (sound, [now], backoff) => {
    sound(now);
    backoff.confirm(now);
  });
});
catches("recovery", "never refutes", "overload", stub(refutation.Refutation, "onClaim"));
catches("clock", "follows the clock that is furthest ahead", "clockAhead", () =>
  patch(WallClock, "confirm", (_, [offsetsMs], clock) => {
    const furthestMs = Math.max(...offsetsMs);
    return furthestMs > clock.wallMs(0) && clock.compare([furthestMs], true);
  }),
);
catches("one-cluster", "ignores the cluster's name", "seedOfAnotherCluster", () =>
  patch(hello, "helloRejectionReason", (sound, [frame]) => sound(frame, frame.cluster)),
);
catches("original-lists", "tells legacy peers of no death", "crashBesideOriginals", () =>
  patch(DeadCorrections, "of", () => []),
);

// The next tests cover the guarantees about messages, key owners and shared state.

catches("messages", "loses a message without a gap", "applications", () =>
  patch(SubscriberQueue, "take", (sound) => {
    const item = sound();
    return item?.type === "message" && item.message.sequence === 3 ? sound() : item;
  }),
);
catches(
  "messages",
  "does not spread a topic with few subscribers",
  "applications",
  () =>
    patch(MeshCore, "onMessage", (sound, [link, frame, now]) => {
      const runs = frame.runs?.filter(({ topic }) => topic === "news");
      sound(link, frame.type === "topic-messages" ? { ...frame, runs } : frame, now);
    }),
  "does not retain",
);
catches(
  "messages",
  "retains too little",
  "applications",
  () =>
    patch(TopicLog, "trim", (sound, [now], log) => {
      log.retention = { ...log.retention, messages: 2 };
      sound(now);
    }),
  "does not retain",
);
catches(
  "messages",
  "holds other messages than its peers",
  "applications",
  () => {
    let clock = 0;
    patch(TopicLog, "add", (sound, [batch]) => sound({ ...batch, clock: ++clock }));
  },
  "differ in message",
);
catches(
  "questions",
  "exceeds a handler's concurrency",
  "applications",
  () =>
    patch(incoming.IncomingRequests, "addHandler", (sound, [name, bounds]) =>
      sound(name, { ...bounds, concurrency: bounds.concurrency + 1 }),
    ),
  "above its concurrency",
);
for (const invariant of ["questions", "owners"]) {
  catches(invariant, "runs a request twice", "applications", () =>
    construct(incoming, "IncomingRequests", (make, [context]) =>
      make({ ...context, serve: (request) => repeat(request).map((each) => context.serve(each)) }),
    ),
  );
}
catches("owners", "serves keys that it does not own", "applications", stub(Ownership, "refusalOf"));
catches("owners", "has one epoch", "shards", stub(Ownership, "epoch", "one"), "owners in epoch");
catches("owners", "names different owners for one key", "applications", () => {
  let calls = 0;
  patch(OwnerSet, "ownerOf", (_, [keyHash], owners) => owners.ranked(keyHash)[++calls % 2]);
});
catches("state", "keeps the first entry of a key", "shards", () =>
  patch(MapTable, "apply", (sound, [delta, ...rest], { entries }) =>
    sound({ ...delta, entries: delta.entries.filter(({ key }) => !entries.has(key)) }, ...rest),
  ),
);
catches("shards", "opens unconfirmed", "shards", stub(ShardCandidate, "nextRound", 0), "was open");
catches(
  "shards",
  "keeps the stale copy",
  "shards under faults",
  () => patch(ShardCandidate, "yieldsTo", (sound, args) => !sound(...args)),
  "a stale copy",
);
catches(
  "shards",
  "drops the state in a move",
  "shards",
  () => patch(ShardClaims, "onFetched", (sound, [shard, , now]) => sound(shard, undefined, now)),
  "lost its state",
);
catches(
  "store",
  "has no fence",
  "storeHeals",
  () => {
    let isAdopting = false;
    for (const name of ["holderOf", "claimOf"])
      patch(StoreDirectory, name, (sound, args) => (isAdopting ? undefined : sound(...args)));
    patch(LocalCopies, "onAdopt", (sound, args) => {
      isAdopting = true;
      sound(...args);
      isAdopting = false;
    });
    patch(LocalCopies, "onWrites", (_, [, { records }], { all }) => {
      for (const record of records) if (record.value) all.get(record.shard)?.copy.put(record);
    });
  },
  "behind the back",
);
catches(
  "store",
  "answers before the backup does",
  "storeHeals",
  () => {
    patch(Channel, "addWrite", (sound, args) => ({ ...sound(...args), isAcknowledged: true }));
    patch(ShardJobs, "run", (sound, [now], jobs) => [sound(now), jobs.onAck()]);
  },
  "members had it",
);
