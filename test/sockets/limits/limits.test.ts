// Tests every configurable limit, at the limit and one beyond it. The file does not compile if a limit is missing from
// the `LIMITS` table. For a limit that is tested elsewhere, the table names the test file.

import { expect, test } from "vitest";
import { DEFAULT_LIMITS, type Limits } from "../../../src/base/core/limits.js";
import { OwnRecord } from "../../../src/base/core/members/own-record.js";
import { RejectionCounter } from "../../../src/base/core/rejection.js";
import { CallerAccounts } from "../../../src/base/core/throttling/caller-accounts.js";
import { NativeCodec } from "../../../src/membership/codec/native-dialect.js";
import { DialQueue } from "../../../src/membership/core/discovery/dial-queue.js";
import { FormerMembers } from "../../../src/membership/core/discovery/former-members.js";
import type {
  MemberRecord,
  MetadataEntry,
} from "../../../src/membership/core/table/member-record.js";
import { wholeRecord } from "../../../src/membership/core/table/own-member.js";
import { hashOf, KEY_COST_BYTES } from "../../../src/membership/core/table/record-hash.js";
import { EventQueue } from "../../../src/peer/members/event-queue.js";
import type { Request } from "../../../src/requests/core/message.js";
import type { TopicRun } from "../../../src/topics/core/model/topic-frames.js";
import { LOG_BYTES } from "../../../src/topics/core/state/log-table.js";
import { DEFAULT_RETENTION } from "../../../src/topics/core/state/topic-log.js";
import { CallInbox } from "../../../src/transport/grpc/call-inbox.js";
import { LoneCore, record } from "../../support/lone-core.js";
import { LoneMessagesCore, requestOf, runOf } from "../../support/lone-messages-core.js";
import { forged, LoneNode } from "../../support/lone-node.js";
import { addressOf } from "../../support/native-records.js";
import { seededRandom } from "../../support/seeded-random.js";
import { elsewhere, few, type Row, testRows } from "./rows.js";

const VERSION = 100;
const NOW_MS = 5_000;

function limited(limits: Partial<Limits>): Limits {
  return { ...DEFAULT_LIMITS, ...limits };
}

function addresses(count: number): string[] {
  return Array.from({ length: count }, (_, index) => addressOf(index + 2));
}

/** Returns whether a codec with the given limits decodes all of `records` without rejecting any. */
function isDecoded(limits: Partial<Limits>, ...records: readonly MemberRecord[]): boolean {
  const boundless = Object.fromEntries(
    Object.keys(DEFAULT_LIMITS).map((name) => [name, Number.MAX_SAFE_INTEGER]),
  );
  const sender = new NativeCodec(limited(boundless));
  const sent = { type: "rumors", first: true, unconfirmed: false } as const;
  const bytes = sender.encode({ ...sent, records: records.map(wholeRecord) });
  const rejections = new RejectionCounter();
  const frame = new NativeCodec(limited(limits)).decode(bytes, rejections);
  const isClean = rejections.take().length === 0;
  expect(isClean).toBe(frame?.type === "rumors" && frame.records.length === records.length);
  return isClean;
}

function metadata(...keys: readonly string[]): ReadonlyMap<string, MetadataEntry> {
  return new Map(keys.map((key) => [key, { value: "", version: 1 }]));
}

/** Returns whether all of `requests` are served under the given limits. */
function isServed(limits: Partial<Limits>, requests: readonly Request[]): boolean {
  const lone = new LoneMessagesCore(limits);
  lone.core.requests.incoming.addHandler("task", { concurrency: 100, maxWaiting: 0 });
  lone.link();
  const effects = requests.flatMap((request) => lone.hear(request));
  return effects.every(({ type }) => type === "serve");
}

/** Returns whether a peer with the given limits accepts all the batches of topic messages in `runs`. */
function isHeld(limits: Partial<Limits>, runs: readonly TopicRun[]): boolean {
  const lone = new LoneMessagesCore(limits);
  lone.link();
  const effects = lone.hear({ type: "topic-messages", runs });
  return effects.every(({ type }) => type !== "rejected");
}

/** Returns an address of `length` characters. */
function longAddress(length: number): string {
  const port = ":7946";
  const labels = "a.".repeat(length).slice(0, length - port.length - 1);
  return `${labels}a${port}`;
}

const LIMITS = {
  maxMembers: few((count, maxMembers) => {
    const lone = new LoneNode({ limits: { maxMembers } });
    lone.meets("10.9.9.9:7946").tells(...addresses(count - 1).map((address) => forged(address)));
    expect(lone.core.liveCount).toBe(Math.min(count, maxMembers));
    return lone.rejected("members-full") === 0;
  }),
  maxDeadMembers: few((count, maxDeadMembers) => {
    const lone = new LoneNode({ limits: { maxDeadMembers } });
    const dead = addresses(count).map((address) => forged(address, { status: "failed" }));
    lone.meets("10.9.9.9:7946").tells(...dead);
    expect(lone.core.sizes.dead).toBeLessThanOrEqual(maxDeadMembers);
    return lone.core.sizes.dead === count;
  }),
  maxFormerMembers: few((count, maxFormerMembers) => {
    const members = addresses(count).map((address) => ({ address, remainingMs: 1_000 }));
    return new FormerMembers(members, { maxFormerMembers }, NOW_MS).size === count;
  }),
  maxCandidates: few((count, maxCandidates) => {
    const queue = new DialQueue(limited({ maxCandidates }), seededRandom(1), NOW_MS);
    for (const address of addresses(count)) queue.suggest(address, NOW_MS);
    expect(queue.waiting).toBeLessThanOrEqual(maxCandidates);
    return queue.waiting === count;
  }),
  maxRecordsPerCall: few((count, maxRecordsPerCall) => {
    const inbox = new CallInbox(maxRecordsPerCall);
    for (let each = 0; each < count; each += 1) inbox.add(Uint8Array.of(1));
    return inbox.dropped === 0;
  }),
  maxNameBytes: few((bytes, maxNameBytes) =>
    isDecoded({ maxNameBytes }, forged(addressOf(1), { name: "x".repeat(bytes) })),
  ),
  maxAddressLength: few(
    (length, maxAddressLength) => isDecoded({ maxAddressLength }, forged(longAddress(length))),
    30,
  ),
  maxVersion: few((version, maxVersion) =>
    isDecoded({ maxVersion }, forged(addressOf(1), { version })),
  ),
  maxVersionJump: few((jump, maxVersionJump) => {
    const lone = new LoneCore({ limits: { maxVersionJump } });
    const [address = ""] = addresses(1);
    lone.meet(record(address, VERSION));
    lone.ask(record(address, VERSION + jump, "jumped"));
    return lone.rejected("version-jump") === 0;
  }),
  maxVersionLead: few((lead, maxVersionLead) => {
    const limits = limited({ maxVersionLead });
    const own = new OwnRecord(addressOf(1), { name: "" }, VERSION, limits, NOW_MS);
    // The first call of `onUnlisted` for each address raises the version of the peer's own record by two.
    for (let raised = 0; raised < lead; raised += 2) {
      own.onUnlisted(`10.0.0.2:${raised + 1}`, own.record.version, NOW_MS);
    }
    return own.record.version - VERSION >= lead;
  }),
  maxExchanges: few((count, maxExchanges) => {
    const lone = new LoneCore({ limits: { maxExchanges } });
    for (const address of addresses(count)) lone.meet(record(address, VERSION));
    lone.advance(60_000);
    return lone.core.sizes.calls === count;
  }),
  maxDials: few((count, maxDials) => {
    const lone = new LoneCore({ limits: { maxDials } });
    lone.ask(...addresses(count).map((address) => record(address, VERSION)));
    return lone.core.sizes.calls === count;
  }),
  maxDialsPerSecond: few((count, maxDialsPerSecond) => {
    const queue = new DialQueue(limited({ maxDialsPerSecond }), seededRandom(1), NOW_MS);
    for (const address of addresses(count)) queue.suggest(address, NOW_MS);
    let dials = 0;
    while (queue.take(NOW_MS) !== undefined) dials += 1;
    return dials === count;
  }),
  maxSeeds: few((count, maxSeeds) => {
    const lone = new LoneNode({ limits: { maxSeeds } });
    return addresses(count).every((seed) => lone.core.addSeed(seed, lone.now));
  }),
  maxAddressesPerSeed: few((count, maxAddressesPerSeed) => {
    const lone = new LoneCore({ limits: { maxAddressesPerSeed } });
    lone.core.addSeed("gossip.example:7946", lone.now);
    lone.settle();
    lone.resolve("gossip.example:7946", ...addresses(count));
    return lone.exchanges.length === count;
  }),
  maxConnections: elsewhere("test/sockets/transport/grpc-pool.test.ts"),
  maxInboundConnections: elsewhere("test/sockets/transport/grpc-server.isolated.test.ts"),
  maxHandshakes: elsewhere("test/sockets/security/refusals.test.ts"),
  maxLinks: few((count, maxLinks) => {
    const lone = new LoneNode({ limits: { maxLinks } });
    for (const address of addresses(count)) lone.meets(address);
    return lone.refusals.length === 0;
  }, 32),
  maxUnsentBytes: elsewhere("src/membership/driver/native-driver.test.ts"),
  maxUnsentBytesOfAll: few((bytes, maxUnsentBytesOfAll) => {
    const accounts = new CallerAccounts(limited({ maxUnsentBytesOfAll }), NOW_MS);
    accounts.unsentBytesOfAll.hold({ letGo: () => {} }, "one", bytes);
    return accounts.heldBack.unsentBytesOfAll === 0;
  }),
  maxUnfinishedBytes: few((bytes, maxUnfinishedBytes) => {
    const accounts = new CallerAccounts(limited({ maxUnfinishedBytes }), NOW_MS);
    accounts.unfinishedBytes.hold({ letGo: () => {} }, "one", bytes);
    return accounts.heldBack.unfinishedBytes === 0;
  }),
  maxInflatedBytesPerSecond: few((bytes, maxInflatedBytesPerSecond) => {
    const accounts = new CallerAccounts(limited({ maxInflatedBytesPerSecond }), NOW_MS);
    return addresses(bytes).every((caller) => {
      const inflation = accounts.inflationOf(caller, () => NOW_MS);
      const isOpen = inflation.isOpen();
      inflation.onInflated(1);
      return isOpen;
    });
  }),
  maxRecordsPerFrame: few((count, maxRecordsPerFrame) =>
    isDecoded({ maxRecordsPerFrame }, ...addresses(count).map((address) => forged(address))),
  ),
  maxRequestsPerSecond: few((count, maxRequestsPerSecond) => {
    const lone = new LoneNode({ limits: { maxRequestsPerSecond } });
    const asking = lone.meets("10.9.9.9:7946");
    const ask = {
      type: "indirect-probe",
      address: lone.core.address,
      generation: 1,
      qualityCheck: 0,
    } as const;
    for (let seq = 1; seq <= count; seq += 1) asking.sends({ ...ask, seq });
    return lone.rejected("frame-too-often") === 0;
  }),
  maxRequestsOfAllPerSecond: few((count, maxRequestsOfAllPerSecond) => {
    const accounts = new CallerAccounts(limited({ maxRequestsOfAllPerSecond }), NOW_MS);
    return addresses(count).every((caller) => accounts.takeRequest(caller, 1, NOW_MS));
  }),
  maxRefutedReports: few((count, maxRefutedReports) => {
    const lone = new LoneNode({ limits: { maxRefutedReports } });
    const liar = lone.meets("10.9.9.9:7946");
    const [victim = "", ...others] = addresses(12);
    liar.tells(...[liar.address, victim, ...others].map((address) => forged(address)));
    for (let incarnation = 0; incarnation < count; incarnation += 1) {
      liar.tells(forged(victim, { status: "failed", incarnation }));
      const back = lone.meets(victim);
      back.tells(forged(victim, { incarnation: incarnation + 1 }));
      back.sends({ type: "goodbye", reason: "no longer needed" });
    }
    return lone.rejected("reporter-often-wrong") === 0;
  }),
  maxFailureReports: few((count, maxFailureReports) => {
    const lone = new LoneNode({ limits: { maxFailureReports } });
    const reporter = lone.meets("10.9.9.9:7946");
    reporter.tells(...addresses(count).map((address) => forged(address)));
    reporter.exchanges(...addresses(count).map((address) => forged(address, { status: "failed" })));
    return lone.rejected("too-many-failure-reports") === 0;
  }),
  maxMetadataKeys: few((count, maxMetadataKeys) =>
    isDecoded(
      { maxMetadataKeys },
      forged(addressOf(1), { metadata: metadata(...addresses(count)) }),
    ),
  ),
  maxMetadataBytes: few((bytes, maxMetadataBytes) =>
    isDecoded(
      { maxMetadataBytes },
      forged(addressOf(1), { metadata: metadata("k".repeat(bytes)) }),
    ),
  ),
  maxMetadataOfAllBytes: few((bytes, maxMetadataOfAllBytes) => {
    const lone = new LoneNode({ limits: { maxMetadataOfAllBytes } });
    // Size this key so that it fills half of `maxMetadataOfAllBytes`. Only that half is shared among members on a
    // first-come, first-served basis.
    const key = "k".repeat(
      Math.ceil(bytes / 2) - KEY_COST_BYTES - hashOf(lone.core.own).payloadBytes,
    );
    lone.meets("10.9.9.9:7946").tells(forged(addressOf(2), { metadata: metadata(key) }));
    return lone.rejected("metadata-full") === 0;
  }, 2_000),
  maxMetadataKeyBytes: few((bytes, maxMetadataKeyBytes) =>
    isDecoded(
      { maxMetadataKeyBytes },
      forged(addressOf(1), { metadata: metadata("k".repeat(bytes)) }),
    ),
  ),
  maxMessageBytes: elsewhere("test/sockets/transport/grpc-server.isolated.test.ts"),
  maxCallsPerConnection: elsewhere("test/sockets/transport/grpc-server.isolated.test.ts"),
  maxCallsPerSecond: elsewhere("test/sockets/transport/grpc-server.isolated.test.ts"),
  maxFramesPerSecond: elsewhere("src/membership/driver/native-driver.test.ts"),
  maxQueuedEvents: few((count, maxQueuedEvents) => {
    const queue = new EventQueue(maxQueuedEvents, () => {});
    const member = {
      address: addressOf(1),
      info: { name: "" },
      status: "live",
      phase: "ready",
      health: "serving",
      version: 1,
    } as const;
    let dropped = 0;
    for (let at = 0; at < count; at += 1)
      dropped += queue.push({ type: "member-joined", member, at });
    return dropped === 0;
  }),
  maxPayloadBytes: few((bytes, maxPayloadBytes) => {
    const payload = { encoding: "bytes" as const, data: new Uint8Array(bytes) };
    return isServed({ maxPayloadBytes }, [requestOf(1, { payload })]);
  }),
  maxRequests: few((count, maxRequests) => {
    return isServed(
      { maxRequests },
      // Each request comes from a different process.
      Array.from({ length: count }, (_, index) => requestOf(1, { process: index + 2 })),
    );
  }),
  maxRequestsPerMember: few((count, maxRequestsPerMember) => {
    return isServed(
      { maxRequestsPerMember },
      Array.from({ length: count }, (_, index) => requestOf(index + 1)),
    );
  }),
  maxTopics: few((count, maxTopics) => {
    const topics = Array.from({ length: count }, (_, index) => `t${index}`);
    const lone = new LoneMessagesCore({ maxTopics });
    // `maxTopics` also limits the topics that the local application uses.
    const isAdmitted = (topic: string) =>
      lone.core.topics.admits(topic, lone.now) && lone.subscribe(topic, "now");
    expect(topics.every(isAdmitted)).toBe(count <= maxTopics);
    expect(lone.core.topics.admits("t0", lone.now)).toBe(true);
    return isHeld(
      { maxTopics },
      topics.map((topic) => runOf({ topic })),
    );
  }),
  maxPublishers: few((count, maxPublishers) =>
    isHeld(
      { maxPublishers },
      addresses(count).map((origin) => runOf({ origin })),
    ),
  ),
  maxRetainedBytes: few((count, most) =>
    isHeld(
      // Each publisher's message log has a fixed overhead, and these overheads may use half of `maxRetainedBytes` in
      // total. This value therefore allows `most` logs.
      { maxRetainedBytes: 2 * most * (LOG_BYTES + "t".length) },
      addresses(count).map((origin) => runOf({ origin })),
    ),
  ),
  maxQueuedMessages: few((count, maxQueuedMessages) => {
    const lone = new LoneMessagesCore({ maxQueuedMessages });
    const reader = lone.subscribe("t", "now");
    const value = { encoding: "bytes", payload: Uint8Array.of(1) } as const;
    for (let left = count; left > 0; left -= 1) lone.publish("t", value, DEFAULT_RETENTION);
    return reader.take()?.type === "message";
  }),
  maxPublishedPerSecond: elsewhere("test/sockets/topics.test.ts"),
  maxPublishQueueBytes: elsewhere("test/sockets/topic-delivery.test.ts"),
  maxMapBytes: elsewhere("test/sockets/maps.test.ts"),
} satisfies Readonly<Record<keyof Limits, Row>>;

test("every limit of a peer has an entry in the table of limit tests", () => {
  expect(Object.keys(LIMITS)).toEqual(Object.keys(DEFAULT_LIMITS));
});

testRows(LIMITS);
