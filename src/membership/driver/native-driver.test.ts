import { expect, test } from "vitest";
import { helloOf } from "../../../test/support/hello.js";
import { forged, LoneNode } from "../../../test/support/lone-node.js";
import { addressOf } from "../../../test/support/native-records.js";
import { UNREACHABLE_TRANSPORT } from "../../../test/support/unreachable-transport.js";
import { DEFAULT_LIMITS } from "../../base/core/limits.js";
import { CallerAccounts } from "../../base/core/throttling/caller-accounts.js";
import { SILENT_LOGGER } from "../../base/logger.js";
import { LEGACY_BASE } from "../../mesh/legacy-base.js";
import { Mesh } from "../../mesh/mesh.js";
import { realEnvironment } from "../../transport/host/environment.js";
import type { Link } from "../../transport/transport.js";
import { NativeCodec } from "../codec/native-dialect.js";
import type { Hello } from "../core/links/frames.js";
import { NativeDriver } from "./native-driver.js";

const NOTHING = (): void => {};
const HELLO: Hello = { ...helloOf("10.0.0.9:7946", 1), clock: 1, isMerging: true };

/** Builds a driver whose clock is frozen at `nowMs`. */
function driverAt(nowMs: number, limits = DEFAULT_LIMITS) {
  const environment = {
    ...realEnvironment(UNREACHABLE_TRANSPORT),
    now: () => nowMs,
    setTimer: () => NOTHING,
  };
  return new NativeDriver({
    core: new LoneNode().core,
    environment,
    codec: new NativeCodec(DEFAULT_LIMITS),
    limits,
    logger: SILENT_LOGGER,
    admission: { isSecure: false, allow: undefined },
    accounts: new CallerAccounts(limits, nowMs),
    isSeedDialectOff: false,
    newMessages: (links, maxUnsentBytes) =>
      new Mesh({ ...LEGACY_BASE, links, maxUnsentBytes }, environment, limits),
    listener: {
      onCoreChanged: NOTHING,
      onMemberEvent: NOTHING,
      onSeedOutcome: NOTHING,
      onLeaveEnded: NOTHING,
      onLinkInquiryEnded: NOTHING,
    },
    legacy: {
      onDialect: NOTHING,
      onLegacyPeers: NOTHING,
      onSilentLegacyPeer: NOTHING,
      onNativeStep: NOTHING,
    },
  });
}

test("a link accepts a burst of maxFramesPerSecond frames, and is closed after one more", () => {
  const driver = driverAt(200_000);
  let isClosed = false;
  const link: Link = {
    unsentBytes: 0,
    send: NOTHING,
    refuse: NOTHING,
    close: () => {
      isClosed = true;
    },
  };
  const { onFrame } = driver.service.onLink(link);
  const empty = new Uint8Array();
  for (let frame = 0; frame < DEFAULT_LIMITS.maxFramesPerSecond; frame += 1) onFrame(empty);
  expect(isClosed).toBe(false);
  expect(driver.rejected["caller-too-fast"]).toBe(0);
  onFrame(empty);
  expect(isClosed).toBe(true);
  expect(driver.rejected["caller-too-fast"]).toBe(1);
  // The link is closed, so later frames are ignored and are not counted as further rejections.
  onFrame(empty);
  expect(driver.rejected["caller-too-fast"]).toBe(1);
});

test("a link may have maxUnsentBytes queued, and is closed if it has one byte more", () => {
  const driver = driverAt(200_000);
  let unsentBytes = DEFAULT_LIMITS.maxUnsentBytes;
  let isClosed = false;
  const link: Link = {
    get unsentBytes() {
      return unsentBytes;
    },
    send: NOTHING,
    refuse: NOTHING,
    close: () => {
      isClosed = true;
    },
  };
  const { onFrame } = driver.service.onLink(link);
  const codec = new NativeCodec(DEFAULT_LIMITS);
  onFrame(codec.encode(HELLO));
  expect(isClosed).toBe(false);
  unsentBytes += 1;
  onFrame(codec.encode({ type: "probe", seq: 1, fingerprint: undefined }));
  expect(isClosed).toBe(true);
  expect(driver.rejected["reader-too-slow"]).toBe(1);
});

test("a peer at its link limit admits a new caller by closing a link of the caller that has the most links", () => {
  const limits = { ...DEFAULT_LIMITS, maxLinks: 32 };
  const driver = driverAt(200_000, limits);
  const refused: string[] = [];
  const open = (caller: string) => {
    const refuse = (): void => void refused.push(caller);
    driver.service.onLink({ caller, unsentBytes: 0, send: NOTHING, close: NOTHING, refuse });
  };
  // An eighth of `maxLinks` is reserved for outbound links.
  for (let count = 0; count < 28; count += 1) open("greedy");
  expect(refused).toEqual([]);
  open("modest");
  expect(refused).toEqual(["greedy"]);
});

test("a peer rejects probes and compressed records from a sender that has used up its share of the peer's rate limits", () => {
  const limits = { ...DEFAULT_LIMITS, maxRequestsOfAllPerSecond: 4, maxInflatedBytesPerSecond: 4 };
  const driver = driverAt(200_000, limits);
  const link: Link = {
    caller: "greedy",
    unsentBytes: 0,
    send: NOTHING,
    refuse: NOTHING,
    close: NOTHING,
  };
  const { onFrame } = driver.service.onLink(link);
  const codec = new NativeCodec(DEFAULT_LIMITS);
  onFrame(codec.encode(HELLO));
  const probe = codec.encode({ type: "probe", seq: 1, fingerprint: undefined });
  for (let count = 0; count < 3; count += 1) onFrame(probe);
  expect(driver.rejected["over-share"]).toBe(0);
  onFrame(probe);
  expect(driver.rejected["over-share"]).toBe(1);
  const names = Array.from({ length: 100 }, (_, index) => forged(addressOf(index + 2)));
  const records = codec.encode({ type: "records", seq: 1, records: names, last: true });
  onFrame(records);
  expect(driver.rejected["over-share"]).toBe(1);
  onFrame(records);
  expect(driver.rejected["over-share"]).toBe(2);
});
