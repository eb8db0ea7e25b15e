// A link from an attacker that poses as a member. It opens the link as a real member would and answers probes, but can
// send arbitrary frames.

import { type ClientHttp2Session, type ClientHttp2Stream, connect } from "node:http2";
import { OWN_CAPABILITIES } from "../../src/base/core/capabilities.js";
import { DEFAULT_LIMITS } from "../../src/base/core/limits.js";
import { RejectionCounter } from "../../src/base/core/rejection.js";
import { LINK_METHOD, NativeCodec } from "../../src/membership/codec/native-dialect.js";
import type { Frame, Hello } from "../../src/membership/core/links/frames.js";
import type { MemberRecord } from "../../src/membership/core/table/member-record.js";
import { wholeRecord } from "../../src/membership/core/table/own-member.js";
import { framed } from "../sockets/transport/http2-caller.js";

const YEAR_2024_MS = Date.UTC(2024, 0, 1);
const DAY_MINUTES = 1_440;
/** The longest time that `drained` waits for the peer to read. After that, the attacker continues anyway. */
const DRAIN_TIMEOUT_MS = 1_000;
/** All hostile links share one codec, so that its cache of encoded data is reused across links, as in a real peer. */
const CODEC = new NativeCodec(DEFAULT_LIMITS);
const PREFIX_BYTES = 5;

/** The current time in the unit of generations: milliseconds since the start of 2024. */
export function generationNow(): number {
  return Date.now() - YEAR_2024_MS;
}

/** Forges a member record for `address`. The fields of `what` override the defaults. */
export function forgeRecord(address: string, what: Partial<MemberRecord> = {}): MemberRecord {
  const { status = "live", generation = generationNow() } = what;
  return {
    address,
    generation,
    incarnation: 0,
    version: 1,
    status,
    name: "forged",
    metadata: new Map(),
    expiresAt: status === "live" ? 0 : Math.ceil(generation / 60_000) + DAY_MINUTES,
    ...what,
  };
}

/** The ways in which a hostile link can differ from an honest link. */
export interface HostileLinkOptions {
  readonly hello?: Partial<Hello>;
  /** Whether the link reads incoming frames. Default true. */
  readonly reads?: boolean;
  /** The result that the link reports for every indirect probe. Default `reachable`. */
  readonly result?: "reachable" | "silent" | "refused";
  /**
   * If set, the link answers each probe with the `busy` comparison result, which carries these addresses. By default
   * the link answers `same`, meaning that the two member lists match.
   */
  readonly busyWith?: readonly string[];
}

/** An attacker's link to a peer on loopback. */
export class HostileLink {
  readonly #session: ClientHttp2Session;
  readonly #stream: ClientHttp2Stream;
  readonly #options: HostileLinkOptions;
  #unread: Buffer = Buffer.alloc(0);
  isClosed = false;

  constructor(port: number, address: string, options: HostileLinkOptions = {}) {
    this.#options = options;
    this.#session = connect(`http://127.0.0.1:${port}`);
    this.#session.on("error", () => {});
    this.#session.on("close", () => this.#onClosed());
    this.#stream = this.#session.request({
      ":method": "POST",
      ":path": LINK_METHOD,
      "content-type": "application/grpc",
      te: "trailers",
    });
    this.#stream.on("error", () => {});
    this.#stream.on("close", () => this.#onClosed());
    if (options.reads !== false) this.#stream.on("data", (bytes: Buffer) => this.#onData(bytes));
    this.says({ ...helloOf(address), ...options.hello });
  }

  says(frame: Frame): void {
    if (!this.isClosed) this.#stream.write(framed(CODEC.encode(frame)));
  }

  /** Sends `records` as confirmed rumors, as if a majority of watchers had agreed on them. */
  tells(records: readonly MemberRecord[]): void {
    for (let at = 0; at < records.length; at += 200) {
      const part = records.slice(at, at + 200).map(wholeRecord);
      this.says({ type: "rumors", records: part, first: false, unconfirmed: false });
    }
  }

  /** Resolves when the stream's write buffer has drained, or after `DRAIN_TIMEOUT_MS`. */
  drained(): Promise<void> {
    return new Promise((resolve) => {
      if (this.isClosed || !this.#stream.writableNeedDrain) return void setImmediate(resolve);
      const timer = setTimeout(resolve, DRAIN_TIMEOUT_MS);
      this.#stream.once("drain", () => {
        clearTimeout(timer);
        resolve();
      });
    });
  }

  close(): void {
    this.#session.destroy();
  }

  #onClosed(): void {
    this.isClosed = true;
  }

  #onData(bytes: Buffer): void {
    this.#unread = Buffer.concat([this.#unread, bytes]);
    while (this.#unread.byteLength >= PREFIX_BYTES) {
      const end = PREFIX_BYTES + this.#unread.readUInt32BE(1);
      if (this.#unread.byteLength < end) return;
      const frame = CODEC.decode(this.#unread.subarray(PREFIX_BYTES, end), new RejectionCounter());
      this.#unread = this.#unread.subarray(end);
      if (frame !== undefined) this.#answer(frame);
    }
  }

  #answer(frame: Frame): void {
    const { result = "reachable", busyWith } = this.#options;
    if (frame.type === "indirect-probe")
      this.says({ type: "indirect-result", seq: frame.seq, result, late: 9 });
    if (frame.type !== "probe") return;
    const comparison =
      busyWith === undefined
        ? ({ type: "same" } as const)
        : ({ type: "busy", addresses: busyWith } as const);
    this.says({ type: "probe-answer", seq: frame.seq, comparison });
  }
}

function helloOf(address: string): Hello {
  const now = generationNow();
  return {
    type: "hello",
    cluster: "",
    address,
    generation: now,
    minVersion: 1,
    release: "",
    maxVersion: 1,
    originals: [],
    clock: now,
    process: 1,
    clusterIds: [],
    isMerging: true,
    capabilities: OWN_CAPABILITIES,
  };
}
