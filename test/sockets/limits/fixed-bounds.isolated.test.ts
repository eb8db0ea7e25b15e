// Tests limits and durations that cannot be configured, each at its bound and one beyond it. More fixed bounds are
// tested in the unit tests next to their source files.

import { EventEmitter } from "node:events";
import { writeFileSync } from "node:fs";
import type { ServerHttp2Stream } from "node:http2";
import { join } from "node:path";
import { afterEach, expect, vi } from "vitest";
import { resolveAdminOptions } from "../../../src/agent/admin/common/options.js";
import { AccessGuard } from "../../../src/agent/admin/protocols/access-guard.js";
import { commandCheck } from "../../../src/agent/cli/agent/command-check.js";
import { readConfigFile } from "../../../src/agent/cli/agent/config-file.js";
import { readToken } from "../../../src/agent/cli/common/admin-token.js";
import { AdminService } from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { mayBeLegacy } from "../../../src/base/core/members/legacy-versions.js";
import { CallerShares } from "../../../src/base/core/throttling/caller-shares.js";
import * as platformTimers from "../../../src/base/platform-timers.js";
import { LegacyRecordCache } from "../../../src/legacy/legacy-record-cache.js";
import { NativeCodec } from "../../../src/membership/codec/native-dialect.js";
import type { MemberRecord } from "../../../src/membership/core/table/member-record.js";
import { WallClock } from "../../../src/membership/core/table/wall-clock.js";
import { ReporterTrust } from "../../../src/membership/core/updates/reporter-trust.js";
import { EngineLog } from "../../../src/membership/driver/engine-log.js";
import { resolveOptions } from "../../../src/peer/options/options.js";
import { Peer } from "../../../src/peer/peer.js";
import { PeerTls } from "../../../src/peer/security/tls-reload.js";
import type { HandlerOptions } from "../../../src/requests/handlers.js";
import { Simulator } from "../../../src/simulator/world/simulator.js";
import { framed, MessageReader } from "../../../src/transport/grpc/grpc-message.js";
import { InboundLink } from "../../../src/transport/grpc/inbound-link.js";
import { InboundStream } from "../../../src/transport/grpc/inbound-stream.js";
import { ReadingTurns } from "../../../src/transport/grpc/reading-turns.js";
import { realEnvironment } from "../../../src/transport/host/environment.js";
import { HEALTH_WATCH_METHOD } from "../../../src/transport/services/health-check.js";
import { TestAuthority } from "../../support/certificates.js";
import { eventually } from "../../support/eventually.js";
import { testFolder } from "../../support/folder.js";
import { helloOf } from "../../support/hello.js";
import { record } from "../../support/lone-core.js";
import { forged, GENERATION, LoneNode } from "../../support/lone-node.js";
import { addressOf, nativeRecord } from "../../support/native-records.js";
import { startPeer } from "../../support/peers.js";
import { needsPosix } from "../../support/platform.js";
import { RecordingLogger } from "../../support/recording-logger.js";
import { UNREACHABLE_TRANSPORT } from "../../support/unreachable-transport.js";
import { Http2Caller } from "../transport/http2-caller.js";
import { fixed, type Row, testRows } from "./rows.js";

const ADDRESS = "127.0.0.1:7946";
const MIB = 1_048_576;
const OWN = nativeRecord(addressOf(1));
const REFLECTION = "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo";
const TRUST_TIMING = { graceMs: 1_000, maxSuspicionMs: 10_000 };
const NOTHING = (): void => {};

afterEach(() => {
  vi.restoreAllMocks();
});

/** Returns whether `take` completes without throwing. */
function isTaken(take: () => unknown): boolean {
  try {
    take();
    return true;
  } catch {
    return false;
  }
}

/** Resolves to whether `taking` is fulfilled. */
function isFulfilled(taking: Promise<unknown>): Promise<boolean> {
  return taking.then(
    () => true,
    () => false,
  );
}

/** Pads `text` to a length of `bytes`. */
function padded(text: string, bytes: number): string {
  return text.padEnd(bytes, "#");
}

/**
 * Returns how many lines are logged when an event occurs `count` times at the same instant. `happens` receives the
 * logger, and returns a function that triggers the event once.
 */
function linesOf(count: number, happens: (logger: RecordingLogger) => () => void): number {
  vi.spyOn(platformTimers, "monotonicMs").mockReturnValue(5_000);
  const logger = new RecordingLogger();
  const happen = happens(logger);
  for (let each = 0; each < count; each += 1) happen();
  return logger.lines.length;
}

/**
 * Closes an inbound link, and then delivers `count` more frames on it. Returns true if the link tolerates them, and
 * false if it destroys the connection.
 */
function toleratesLateFrames(count: number): boolean {
  let isCut = false;
  const connection = {
    name: "other",
    caller: "other",
    holder: undefined,
    remoteIp: undefined,
    cut: () => {
      isCut = true;
    },
    drain: NOTHING,
    onCallStarted: NOTHING,
    onCallEnded: NOTHING,
  };
  const link = new InboundLink({ send: () => true, end: NOTHING }, connection, NOTHING);
  link.close();
  for (let frame = 0; frame < count; frame += 1) link.onMessage(new Uint8Array());
  link.abandon();
  return !isCut;
}

/**
 * Returns whether a client can send `count` more chunks of data on a gRPC call that the server has refused, without the
 * server destroying the connection.
 */
function toleratesLateChunks(count: number): boolean {
  let isCut = false;
  const connection = {
    caller: "other",
    onCallReset: NOTHING,
    cut: () => {
      isCut = true;
    },
  };
  const acts = {
    destroyed: false,
    respond: NOTHING,
    pause: NOTHING,
    resume: NOTHING,
    end: NOTHING,
  };
  const stream = Object.assign(new EventEmitter(), acts);
  const unfinished = new CallerShares(MIB, NOTHING);
  const reading = { maxBytes: 1, unfinished };
  const inbound = new InboundStream(stream as unknown as ServerHttp2Stream, {}, connection, {
    ...reading,
    turns: new ReadingTurns(),
  });
  inbound.start({ onMessage: NOTHING, onCallerFinished: NOTHING, onEnded: NOTHING }, undefined);
  stream.emit("data", framed([new Uint8Array(2)]));
  for (let piece = 0; piece < count; piece += 1) stream.emit("data", Buffer.alloc(1));
  return !isCut;
}

/**
 * Returns whether `count` gRPC health watch calls can stay open at the same time. Above the limit, the server evicts an
 * older call and still serves the newest.
 */
async function keepsHealthWatches(count: number): Promise<boolean> {
  const { address } = await startPeer();
  const caller = new Http2Caller(address);
  const begin = () => caller.begin({ ":path": HEALTH_WATCH_METHOD }).read().send("").end();
  const calls: ReturnType<typeof begin>[] = [];
  for (let index = 0; index < count; index += 1) {
    const call = begin();
    calls.push(call);
    await eventually(() => expect(call.bytesReceived).toBeGreaterThan(0));
  }
  // The trailers of an evicted call arrive one event-loop iteration after the response to the newer call that evicted
  // it. Complete one more call to be sure that the trailers have arrived.
  await caller.begin({ ":path": "/GossipService/Ping" }).read().send("").end().status();
  const ended = calls.filter(({ stream }) => stream.closed || stream.readableEnded);
  for (const call of ended) expect(await call.status()).toMatch(/^8 more than 64/);
  return ended.length === 0;
}

/**
 * Returns whether one gRPC reflection call accepts `count` requests that arrive together, so that all of them are
 * queued at once.
 */
async function answersTogether(count: number): Promise<boolean> {
  const { address } = await startPeer();
  const call = new Http2Caller(address).begin({ ":path": REFLECTION }).read();
  // Each request asks for the list of services.
  const asked = Array.from({ length: count }, () => framed([Buffer.of(0x3a, 0)]));
  call.stream.end(Buffer.concat(asked));
  const status = await call.status();
  if (!status.startsWith("0")) expect(status).toMatch(/^8 more than 64 requests wait/);
  return status.startsWith("0");
}

/** Returns whether a reflection request of `bytes` bytes is accepted. */
async function takesFromTools(bytes: number): Promise<boolean> {
  const { address } = await startPeer();
  const call = new Http2Caller(address).begin({ ":path": REFLECTION }).read();
  // Pad the request to `bytes` bytes with an unknown protobuf field.
  const filling = Buffer.alloc(bytes - 5);
  const request = Buffer.concat([Buffer.of(0x3a, 0, 0x7a), varint(filling.length), filling]);
  call.stream.end(framed([request]));
  const status = await call.status();
  if (!status.startsWith("0")) expect(status).toMatch(/^8 /);
  return status.startsWith("0");
}

/** Encodes `value` as a protobuf varint of two bytes. */
function varint(value: number): Buffer {
  return Buffer.of((value & 0x7f) | 0x80, value >>> 7);
}

/**
 * Returns whether a peer dials all `count` legacy peers (instances of the original Go program) that another peer lists
 * in its hello frame.
 */
async function dialsOriginals(count: number): Promise<boolean> {
  const options = resolveOptions({ address: ADDRESS });
  const environment = realEnvironment(UNREACHABLE_TRANSPORT);
  const nativeCodec = new NativeCodec(options.limits);
  const codec = new LegacyRecordCache(options.limits);
  const { peer, links } = Peer.startIn({ options, environment, port: 7_946, codec, nativeCodec });
  const link = { unsentBytes: 0, send: NOTHING, close: NOTHING, refuse: NOTHING };
  const originals = Array.from({ length: count }, (_, index) => addressOf(index + 100));
  const hello = { ...helloOf(addressOf(9), 1), clock: 1, isMerging: true, originals };
  links?.onLink(link).onFrame(nativeCodec.encode(hello));
  await eventually(() => {
    const { exchangesFailed, candidates } = peer.stats();
    expect(candidates).toBe(0);
    expect(exchangesFailed).toBeGreaterThanOrEqual(Math.min(count, 64));
  });
  await peer.stop();
  return peer.stats().exchangesFailed === count;
}

/**
 * Returns whether `askLinks` opens links to all of `count` members within a few milliseconds. The members are asked in
 * batches of 16.
 */
function opensLinksForAskLinks(count: number): boolean {
  const lone = new LoneNode();
  const strangers = Array.from({ length: 100 }, (_, index) => addressOf(index + 100));
  lone.knows(...strangers);
  // Skip the members to which a link is already being opened.
  const fresh = strangers.filter((address) => !lone.opened.includes(address)).slice(0, count);
  let opened = 0;
  for (let first = 0; first < fresh.length; first += 16) {
    const before = lone.opened.length;
    for (const [index, address] of fresh.slice(first, first + 16).entries()) {
      lone.act((core, now) => core.askLinks(first + index, address, 1, now));
    }
    opened += lone.opened.length - before;
    lone.advance(1);
  }
  return opened === count;
}

/**
 * Has `count` peers each report a different member as failed. Then the first member refutes its report. Returns whether
 * that report was still remembered, so that it counts against its sender.
 */
function remembersDeclarations(count: number): boolean {
  const trust = new ReporterTrust(1, TRUST_TIMING);
  for (let index = 0; index < count; index += 1) {
    trust.onBelieved(nativeRecord(addressOf(index)), `reporter ${index}`, 0);
  }
  trust.onLive(nativeRecord(addressOf(0), { incarnation: 1 }), 0);
  return trust.isSpent("reporter 0", addressOf(0), 0);
}

/**
 * Has `count` peers each report a member as failed, and has each of those members refute the report. Returns whether
 * the first peer is still remembered as the sender of a false report.
 */
function remembersReporters(count: number): boolean {
  const trust = new ReporterTrust(1, TRUST_TIMING);
  // Record a missed probe first. This makes each refuted failure report use one entry of the size-limited table instead
  // of two, so that the test measures the table's limit.
  trust.onMissed(0);
  for (let index = 0; index < count; index += 1) {
    trust.onBelieved(nativeRecord(addressOf(index)), `reporter ${index}`, 0);
    trust.onLive(nativeRecord(addressOf(index), { incarnation: 1 }), 0);
  }
  return trust.isSpent("reporter 0", addressOf(0), 0);
}

/** Returns whether a peer adopts the time of three other members whose clocks are `leadMs` ahead. */
function isCorrected(leadMs: number): boolean {
  const wallClock = new WallClock(OWN.generation, OWN.generation, 1_000, 0);
  const told = OWN.generation + leadMs;
  return wallClock.compare([told, told, told], false);
}

/**
 * Returns whether a peer warns when it receives a record about itself with a generation (start time) that is `leadMs`
 * in the future.
 */
function warnsOfFutureGeneration(leadMs: number): boolean {
  const lone = new LoneNode();
  const reporter = lone.meets("10.0.0.9:7946");
  reporter.tells(forged(lone.core.address, { generation: GENERATION + leadMs }));
  return lone.core.warnings(lone.now).length > 0;
}

/**
 * Returns whether a member record with these fields passes the plausibility checks that guard against forged records.
 */
function isBelieved(different: Partial<MemberRecord>): boolean {
  const { metadata: _, ...numbers } = different;
  const wallClock = new WallClock(OWN.generation, OWN.generation, 1_000, 0);
  return wallClock.faultOf(nativeRecord(addressOf(2), numbers), 0) === undefined;
}

/** Returns whether a handler can be registered with the given name and options. */
function isHandled(name: string, bounds: HandlerOptions = {}): boolean {
  const { peer } = new Simulator({ seed: 1, peers: 1 }).peer(0);
  return isTaken(() => peer.handle(name, bounds, NOTHING));
}

const BOUNDS: Readonly<Record<string, readonly Row[]>> = {
  "Bytes of the name of a cluster in UTF-8": [
    fixed(256, (bytes) =>
      isTaken(() => {
        resolveOptions({ address: ADDRESS, cluster: "é".repeat(128).padEnd(bytes - 128, "e") });
      }),
    ),
  ],
  "Characters of the token of the admin service": [
    fixed(1_024, (length) => isTaken(() => resolveAdminOptions({ token: "t".repeat(length) }))),
    // Tests the token's minimum length of 16. The bound is expressed as the number of missing characters, of which 0
    // are allowed.
    fixed(0, (missing) => isTaken(() => resolveAdminOptions({ token: "t".repeat(16 - missing) }))),
  ],
  "Bytes of a file that a command reads: settings, a certificate, a key, a token": [
    fixed(MIB, async (bytes) => {
      const file = join(testFolder(), "agent.yaml");
      writeFileSync(file, padded("name: worker-1\n", bytes));
      return await isFulfilled(readConfigFile(file));
    }),
    fixed(MIB, async (bytes) => {
      const file = join(testFolder(), "token");
      writeFileSync(file, padded("token", bytes));
      return await isFulfilled(readToken(file));
    }),
  ],
  "Words, signs, spaces and ends of lines in a config file": [
    fixed(131_072, async (tokens) => {
      const file = join(testFolder(), "agent.yaml");
      writeFileSync(file, "\n".repeat(tokens));
      return await isFulfilled(readConfigFile(file));
    }),
  ],
  "Frames that may still come over a link that we closed": [fixed(1_000, toleratesLateFrames)],
  "Pieces that may still come for a call that was refused": [fixed(1_000, toleratesLateChunks)],
  "Pieces of any length that a message may come in": [
    fixed(1_000, (pieces) => {
      const reader = new MessageReader({ maxBytes: MIB, encoding: undefined, onMessage: NOTHING });
      const bytes = framed([new Uint8Array(2 * pieces)]).subarray(0, pieces);
      return Array.from(bytes, (byte) => reader.push(Buffer.of(byte))).at(-1) === undefined;
    }),
  ],
  "Calls of gRPC's tools": [fixed(64, keepsHealthWatches)],
  "Waiting requests of one health or reflection call": [fixed(64, answersTogether)],
  "Bytes of a health or reflection request": [fixed(4_096, takesFromTools)],
  "Incarnation, and version, of a record of the native protocol": [
    fixed(2 ** 30, (incarnation) => isBelieved({ incarnation })),
    fixed(2 ** 30, (version) => isBelieved({ version })),
  ],
  "Legacy peers in one hello": [fixed(64, dialsOriginals)],
  "Links opened a second for askLinks": [fixed(20, opensLinksForAskLinks)],
  "Declarations remembered until contradicted, and reporters that were wrong": [
    fixed(1_024, remembersDeclarations),
    fixed(1_024, remembersReporters),
  ],
  "Lines in the log about rejections": [
    fixed(10, (count) => {
      const rejection = { reason: "undecodable", count: 1, example: "" } as const;
      const lines = linesOf(count, (logger) => {
        const log = new EngineLog(logger, ADDRESS, 0);
        return () => log.rejection(rejection, ADDRESS, 0);
      });
      return lines === count;
    }),
  ],
  "Lines in the log about TLS handshakes that came to nothing": [
    fixed(10, async (count) => {
      const material = await (await TestAuthority.make()).issue();
      vi.spyOn(platformTimers, "monotonicMs").mockReturnValue(5_000);
      const logger = new RecordingLogger();
      const tls = await PeerTls.open(material, logger);
      const failure = { cause: "untrusted", direction: "inbound", from: "other" } as const;
      for (let each = 0; each < count; each += 1) {
        tls.transport.onFailure({ ...failure, reason: "its certificate is of another" });
      }
      expect(tls.figures.tlsRefused.untrusted).toBe(count);
      return logger.lines.length === count;
    }),
  ],
  "Lines in the log about refused actions of the admin service": [
    fixed(10, (count) => {
      const lines = linesOf(count, (logger) => {
        const options = { token: "t".repeat(16), address: "127.0.0.1:0" };
        const guard = new AccessGuard(options, { isCertified: () => false }, logger);
        return () =>
          expect(guard.refusal(AdminService.method.setInfo, { headers: {} })).toBeDefined();
      });
      return lines === count;
    }),
  ],
  "Characters of what a check command writes": [
    fixed(1_024, async (length) => {
      needsPosix("/bin/sh");
      const command = `printf a; head -c ${length - 1} /dev/zero | tr '\\0' x; exit 1`;
      const result = await commandCheck(command)(new AbortController().signal);
      return result.type === "failing" && result.reason.includes(`a${"x".repeat(length - 1)}`);
    }),
  ],
  "Versions that may be an original's own count": [
    fixed(2 ** 24 - 1, (version) => mayBeLegacy(record(ADDRESS, version))),
  ],
  "Characters of the name of a request": [fixed(256, (length) => isHandled("n".repeat(length)))],
  "Requests that one handler works on at once, and that wait for it": [
    fixed(65_536, (concurrency) => isHandled("task", { concurrency })),
    fixed(65_536, (maxWaiting) => isHandled("task", { concurrency: 1, maxWaiting })),
  ],
};

const DURATIONS: Readonly<Record<string, readonly Row[]>> = {
  "How far ahead of our clock the generation of another may lie": [
    fixed(24 * 3_600_000, (leadMs) => isBelieved({ generation: OWN.generation + leadMs })),
  ],
  "How far ahead another may say that we started before people are told": [
    fixed(3_600_000, (leadMs) => !warnsOfFutureGeneration(leadMs)),
  ],
  "How far our clock may be from that of most others before theirs is taken": [
    fixed(12 * 3_600_000, (leadMs) => !isCorrected(leadMs)),
  ],
  "How far ahead of our clock a dead member's record may expire": [
    fixed(60 * 24 * 60, (expiresAt) => isBelieved({ status: "failed", expiresAt })),
  ],
};

for (const [subject, rows] of Object.entries({ ...BOUNDS, ...DURATIONS })) {
  testRows(Object.fromEntries(rows.map((row, index) => [`${subject} ${index + 1}`, row])));
}
