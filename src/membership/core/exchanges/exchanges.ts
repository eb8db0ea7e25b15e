// Anti-entropy: two peers compare the fingerprints of their member lists, and send each other the missing records. They
// find the difference from a sketch, a sequence of coded symbols, whose size grows only with the size of the
// difference.

import { parseAddress } from "../../../base/core/members/address.js";
import { type Fingerprint, sameFingerprint } from "../../../base/core/members/fingerprint.js";
import { randomIndex } from "../../../base/core/random.js";
import { RateLimit } from "../../../base/core/throttling/rate-limit.js";
import { DIFFERENCE_TIMEOUT_MS } from "../../../base/core/timing/native-timing.js";
import type { LongAbsence } from "../detection/long-absence.js";
import type { Prober } from "../detection/prober.js";
import type { LinkControl } from "../links/link-control.js";
import type { LinkState } from "../links/link-table.js";
import type { FactHandlers, FrameHandlers, Module, ModuleContext } from "../links/module.js";
import type {
  Comparison,
  Probe,
  ProbeAnswer,
  RecordHash,
  Records,
  RecordsRequest,
  Symbols,
  SymbolsRequest,
} from "../replication/exchange-frames.js";
import { frameBatches } from "../replication/frame-batches.js";
import type { MemberRecord } from "../table/member-record.js";
import { hashOf, KEY_COST_BYTES } from "../table/record-hash.js";
import { type CodedSymbol, type Difference, differenceOf } from "../table/sketch.js";
import { KEPT_SYMBOLS } from "../table/table-digest.js";

/**
 * Peers decode the difference between their member lists from a sketch, a sequence of coded symbols. If the first
 * sketch is too short for that, a second one with this many symbols is requested.
 */
const MORE_SYMBOLS = 512;
/** Maximum number of records per frame. */
const RECORDS_PER_FRAME = 256;
/**
 * If the lengths of two member lists differ by more than this, the whole list is sent instead of a sketch (a compact
 * encoding from which a small difference can be decoded).
 */
const MAX_COUNT_DIFFERENCE = 64;
/**
 * The maximum number of member records per second that we send in full member lists. Above this rate, we redirect a
 * peer that requests the list to other members.
 */
const LIST_RECORDS_PER_SECOND = 50_000;
/**
 * The burst limit on member records that are sent as part of whole member lists. It is generous because hundreds of
 * peers may join at once, and each peer that is redirected to another member costs another dial and a second list.
 */
const LIST_RECORDS_AT_ONCE = 4 * LIST_RECORDS_PER_SECOND;
/**
 * The maximum number of metadata bytes per second that we send in full member lists. For comparison, compression
 * handles about ten megabytes per second.
 */
const LIST_BYTES_PER_SECOND = 2_097_152;
/** The number of other members that a peer names as alternatives when it is too busy to send its whole member list. */
const NAMED_OTHERS = 8;

export interface ExchangesContext extends ModuleContext<"table" | "views" | "dials"> {
  readonly control: LinkControl;
  readonly prober: Prober;
  readonly absence: LongAbsence;
}

/** The state that the initiator of an exchange keeps while it reconciles two member lists that differ. */
interface Session {
  readonly seq: number;
  readonly begunAtMs: number;
  /**
   * `received` holds the hashes of the member records that the other peer has sent in this exchange. `receivedOf` holds
   * the addresses of those records.
   */
  readonly received: Set<number>;
  readonly receivedOf: Set<string>;
  /**
   * The hashes of the member records that we have and the other peer lacks. Undefined until the difference between the
   * two lists has been decoded.
   */
  ours: readonly RecordHash[] | undefined;
  /** The number of records that we requested from the other side. */
  asked: number;
  hasAskedForMore: boolean;
}

/** Runs both sides of this peer's anti-entropy exchanges. */
export class Exchanges implements Module {
  readonly #context: ExchangesContext;
  /** The exchanges in progress, by link ID. Each link has at most one. */
  readonly #sessions = new Map<number, Session>();
  readonly #listRate: RateLimit;
  readonly #listByteRate: RateLimit;
  #difference: { readonly fingerprint: Fingerprint; readonly comparison: Comparison } | undefined;

  readonly frames: FrameHandlers = {
    "symbols-request": (link, request) => this.onSymbolsRequest(link, request),
    symbols: (link, symbols) => this.onSymbols(link, symbols),
    "records-request": (link, request, now) => this.onRecordsRequest(link, request, now),
  };

  readonly facts: FactHandlers = {
    "probe-answered": ({ link, answer }, now) => this.onProbeAnswer(link, answer, now),
    "link-ended": ({ link }) => this.onLinkEnded(link),
  };

  constructor(context: ExchangesContext, now: number) {
    this.#context = context;
    this.#listRate = new RateLimit(LIST_RECORDS_PER_SECOND, now, LIST_RECORDS_AT_ONCE);
    this.#listByteRate = new RateLimit(LIST_BYTES_PER_SECOND, now);
  }

  /** Probes a member. The probe also starts an exchange, unless one is already running on the link. */
  begin(address: string, now: number): void {
    const { control, prober } = this.#context;
    // Backpressure: an overloaded peer starts exchanges no faster than they complete.
    if (prober.pending.isHeldUp) return;
    const link = control.linkTo(address, now);
    if (link !== undefined) prober.probeOver(link, address, !this.isBusy(link, now), now);
  }

  /** Starts an exchange on a link, unless one is already running there. */
  compareOver(link: LinkState, address: string, now: number): void {
    const { prober } = this.#context;
    const isUnderWay = this.isBusy(link, now) || prober.pending.isComparingOn(link.id);
    if (!isUnderWay) prober.probeOver(link, address, true, now);
  }

  /**
   * Answers a probe, which may carry a fingerprint of the sender's member list, with the result of comparing that
   * fingerprint with ours. If the result is `whole-list`, our whole list is sent after the answer.
   */
  onProbe(link: LinkState, probe: Probe, now: number, turnInMs?: number): void {
    const { table, counters, control } = this.#context;
    counters.probesServed += 1;
    const { seq, fingerprint } = probe;
    const comparison: Comparison =
      fingerprint === undefined || sameFingerprint(fingerprint, table.fingerprint)
        ? { type: "same" }
        : this.#compare(fingerprint.count, now);
    control.send(link, { type: "probe-answer", seq, comparison, turnInMs });
    if (comparison.type === "whole-list") this.#sendWholeList(link, seq);
  }

  /** Continues an exchange that we started, now that its probe has been answered. */
  onProbeAnswer(link: LinkState, { seq, comparison }: ProbeAnswer, now: number): void {
    if (this.#context.absence.isLong(now)) return;
    switch (comparison.type) {
      case "same":
        break;
      case "busy":
        this.#onBusy(link, comparison.addresses, now);
        break;
      case "whole-list":
        this.#begin(link, seq, now);
        break;
      case "different": {
        this.#begin(link, seq, now);
        this.#onDifference(link, this.#differenceTo(comparison.symbols));
        break;
      }
      default:
        comparison satisfies never;
    }
  }

  onSymbolsRequest(link: LinkState, { seq }: SymbolsRequest): void {
    const symbols = this.#context.table.symbols(MORE_SYMBOLS);
    this.#context.control.send(link, { type: "symbols", seq, from: 0, symbols });
  }

  onSymbols(link: LinkState, { seq, symbols }: Symbols): void {
    if (this.#sessions.get(link.id)?.seq !== seq) return;
    this.#onDifference(link, this.#differenceTo(symbols));
  }

  onRecordsRequest(link: LinkState, { seq, hashes, all }: RecordsRequest, now: number): void {
    if (all) {
      // If our rate limit for sending whole lists is exceeded, answer with no records. The requester retries in its
      // next exchange.
      if (this.#takeListRate(now)) this.#sendWholeList(link, seq);
      else this.#sendRecords(link, seq, []);
      return;
    }
    const { table } = this.#context;
    const records = this.#find(hashes);
    // A record that has changed since the probe no longer matches the requested hash. So send our own record to a
    // joining peer anyway. It might otherwise know no member with which to repeat the exchange.
    const isJoining = table.get(link.address ?? "")?.record.generation !== link.generation;
    if (isJoining && records.length < hashes.length && !records.includes(table.own))
      records.push(table.own);
    this.#sendRecords(link, seq, records);
  }

  /**
   * Tracks the member records received in an exchange, and finishes the exchange after the last batch. The caller must
   * already have merged the records into the table.
   */
  onRecords(link: LinkState, { seq, records, last }: Records): void {
    const session = this.#sessions.get(link.id);
    if (session?.seq !== seq) return;
    for (const record of records) {
      session.received.add(nameOf(record));
      session.receivedOf.add(record.address);
    }
    if (last) this.#finish(link, session);
  }

  /** Drops the exchange on a link that has ended. */
  onLinkEnded(link: LinkState): void {
    this.#sessions.delete(link.id);
  }

  /** Whether an exchange is still resolving a difference on this link. */
  isBusy(link: LinkState, now: number): boolean {
    const session = this.#sessions.get(link.id);
    if (session === undefined) return false;
    if (now - session.begunAtMs < DIFFERENCE_TIMEOUT_MS) return true;
    this.#sessions.delete(link.id);
    return false;
  }

  /**
   * Handles the answer of a peer that is too busy to send its member list: queues a dial to one of the members that it
   * suggested instead.
   */
  #onBusy(link: LinkState, addresses: readonly string[], now: number): void {
    const usable = addresses.filter((address) => parseAddress(address) !== undefined);
    const { address: own, table, dials, random, control } = this.#context;
    // Send the busy peer our own record, even though we fetch the list from another member. When many peers join at
    // once, only the seed announces new members, so it needs our record.
    if (usable.length > 0) control.sendRecord(link, table.own);
    const address = usable[randomIndex(usable.length, random)] ?? own;
    if (address !== own && !table.live(address)) dials.suggest(address, now);
  }

  #compare(theirCount: number, now: number): Comparison {
    const { table, counters, random, absence } = this.#context;
    if (absence.isLong(now)) return { type: "busy", addresses: [] };
    counters.differencesFound += 1;
    const { count } = table.fingerprint;
    const apart = Math.abs(theirCount - count);
    if (apart <= Math.max(1, Math.min(MAX_COUNT_DIFFERENCE, count / 4))) {
      return this.#differenceFrom(table.fingerprint);
    }
    if (this.#takeListRate(now)) return { type: "whole-list" };
    const others = this.#context.views.liveOthers();
    const start = randomIndex(others.length, random);
    const end = start + NAMED_OTHERS;
    const wrapped = others.slice(0, Math.min(start, Math.max(0, end - others.length)));
    const addresses = [...others.slice(start, end), ...wrapped];
    return { type: "busy", addresses };
  }

  /** Returns whether the rate limits allow sending a whole list now, and if so deducts its cost. */
  #takeListRate(now: number): boolean {
    const { fingerprint, payloadBytes } = this.#context.table;
    if (this.#listRate.left(now) < 1 || this.#listByteRate.left(now) < 1) return false;
    this.#listRate.use(fingerprint.count, now);
    // Do not charge the byte rate limit for the metadata key that lists a member's capabilities. Every record has that
    // key, so the limit on the number of records already covers it.
    this.#listByteRate.use(Math.max(0, payloadBytes - fingerprint.count * KEY_COST_BYTES), now);
    return true;
  }

  /**
   * Returns the "different" answer to a probe. It carries a sketch of our member list, from which the requester decodes
   * the difference. The answer is identical for all requesters, so it is cached until our table changes.
   */
  #differenceFrom(fingerprint: Fingerprint): Comparison {
    if (this.#difference?.fingerprint !== fingerprint) {
      const symbols = this.#context.table.symbols(KEPT_SYMBOLS);
      this.#difference = { fingerprint, comparison: { type: "different", symbols } };
    }
    return this.#difference.comparison;
  }

  #begin(link: LinkState, seq: number, now: number): void {
    this.#context.counters.differencesFound += 1;
    this.#sessions.set(link.id, {
      seq,
      begunAtMs: now,
      received: new Set(),
      receivedOf: new Set(),
      ours: undefined,
      asked: 0,
      hasAskedForMore: false,
    });
  }

  #differenceTo(symbols: readonly CodedSymbol[]): Difference | undefined {
    // Use at most `MORE_SYMBOLS` coded symbols of the other peer's sketch, the most that we ever request. Computing
    // each matching symbol of our own costs a pass over all records.
    const length = Math.min(symbols.length, MORE_SYMBOLS);
    return differenceOf(this.#context.table.symbols(length), symbols);
  }

  #onDifference(link: LinkState, difference: Difference | undefined): void {
    const session = this.#sessions.get(link.id);
    if (session === undefined) return;
    const { seq } = session;
    const { control } = this.#context;
    if (difference !== undefined) {
      session.ours = difference.ours;
      session.asked = difference.theirs.length;
      if (difference.theirs.length === 0) this.#finish(link, session);
      else
        control.send(link, { type: "records-request", seq, hashes: difference.theirs, all: false });
    } else if (!session.hasAskedForMore) {
      session.hasAskedForMore = true;
      control.send(link, { type: "symbols-request", seq, from: 0, count: MORE_SYMBOLS });
    } else {
      control.send(link, { type: "records-request", seq, hashes: [], all: true });
    }
  }

  /** Ends the exchange by sending the responder the records that it lacks. We have received its records by now. */
  #finish(link: LinkState, session: Session): void {
    this.#sessions.delete(link.id);
    const { ours, asked, received, receivedOf } = session;
    // If the responder sent none of the records that we requested, do not send it our records. The requested records
    // have all changed since it answered our probe, so it has probably also received the records that it lacked. On a
    // slow connection, sending ours would delay our answers to other peers. The next exchange repairs any remaining
    // difference.
    if (asked > 0 && received.size === 0) return;
    const wanted = ours === undefined ? undefined : namesOf(ours);
    const lacking = this.#context.table.records().filter((record) => {
      const name = nameOf(record);
      if (received.has(name)) return false;
      // Also send our record of any member for which the responder sent a record. Our record is now a merge of the two,
      // and may contain newer fields that the responder lacks.
      return wanted === undefined || wanted.has(name) || receivedOf.has(record.address);
    });
    if (lacking.length > 0) this.#sendRecords(link, 0, lacking);
  }

  /** Our current records that have these hashes. */
  #find(hashes: readonly RecordHash[]): MemberRecord[] {
    const wanted = namesOf(hashes);
    if (wanted.size === 0) return [];
    return this.#context.table.records().filter((record) => wanted.has(nameOf(record)));
  }

  #sendWholeList(link: LinkState, seq: number): void {
    this.#context.counters.wholeListsSent += 1;
    const { table, random } = this.#context;
    const records = table.records();
    // Start at a random record, so that a receiver that lacks capacity for all of them gets a different subset next
    // time.
    const first = randomIndex(records.length, random);
    this.#sendRecords(link, seq, [...records.slice(first), ...records.slice(0, first)]);
  }

  #sendRecords(link: LinkState, seq: number, records: readonly MemberRecord[]): void {
    const { maxRecordsPerFrame } = this.#context.limits;
    const mostRecords = Math.min(RECORDS_PER_FRAME, maxRecordsPerFrame);
    for (const { begin, end } of frameBatches(records, mostRecords)) {
      const batch = records.slice(begin, end);
      const last = end === records.length;
      this.#context.control.send(link, { type: "records", seq, records: batch, last });
    }
  }
}

function nameOf(record: MemberRecord): number {
  return nameOfHash(hashOf(record).item);
}

function namesOf(hashes: readonly RecordHash[]): Set<number> {
  return new Set(hashes.map(nameOfHash));
}

/**
 * Packs 53 bits of a hash into a number, for use as a set key. Building string keys for all records would take
 * milliseconds.
 */
function nameOfHash({ high, low }: RecordHash): number {
  return (high >>> 0) * 2 ** 21 + (low >>> 11);
}
