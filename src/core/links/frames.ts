// The messages of the native protocol, as the core sees them; src/wire/native-dialect.ts has them as
// bytes, and proto/gossip/v1/gossip.proto says what each field means.

import type { MemberRecord, SentRecord } from "../membership/member-record.js";
import type { ExchangeFrame } from "../replication/exchange-frames.js";
import type { LinkDetail } from "./link-details.js";

/** Who speaks, first thing on a link. */
export interface Hello {
  readonly type: "hello";
  readonly cluster: string;
  readonly address: string;
  readonly generation: number;
  readonly minVersion: number;
  readonly maxVersion: number;
  /** Members that speak the legacy protocol only, some of them. */
  readonly originals: readonly string[];
  /** The time of day as the peer knows it, in milliseconds since 2024; 0 where it does not tell. */
  readonly clock: number;
  /** Drawn anew by each process; 0 where it does not tell, as of versions that know no cluster ids. */
  readonly process: number;
  /** The ids of its cluster, the present one first; none of who was never part of one. */
  readonly clusterIds: readonly number[];
  /** Whether two clusters become one by this link. */
  readonly isMerging: boolean;
  /** What it can beside membership: the sum of some of {@link CAPABILITIES}. */
  readonly capabilities: number;
}

/** Changes on their way through the cluster. */
export interface Rumors {
  readonly type: "rumors";
  readonly records: readonly SentRecord[];
  /** True when the sender is where the rumors began. */
  readonly first: boolean;
  /** True when the declarations in it wait for what their subjects say. */
  readonly unconfirmed: boolean;
  /** How long each of them had been on its way when it was sent, as far as that is known. */
  readonly agesMs?: readonly (number | undefined)[] | undefined;
}

/** Asks a watcher what it knows of a member that did not answer the asker. */
export interface IndirectProbe {
  readonly type: "indirect-probe";
  readonly seq: number;
  readonly address: string;
  readonly generation: number;
  /** How many probes the watcher is to make before it answers; 0 for one. */
  readonly qualityCheck: number;
}

/** The result of a watcher's probe of a member. */
export type ProbeResult = "reachable" | "silent" | "refused";

/** The answer to an indirect probe. */
export interface IndirectResult {
  readonly type: "indirect-result";
  readonly seq: number;
  readonly result: ProbeResult;
  /** Of a quality check: how many probes were not answered in time. */
  readonly late: number;
}

/** Asks the other side for its own links. */
export interface LinksRequest {
  readonly type: "links-request";
  readonly seq: number;
}

/** The links of the side that sends it. */
export interface Links {
  readonly type: "links";
  readonly seq: number;
  readonly links: readonly LinkDetail[];
}

/** A member that speaks the legacy protocol only did not answer the sender. */
export interface SilentLegacyPeer {
  readonly type: "silent-original";
  readonly address: string;
}

/** The last message on a link. */
interface Goodbye {
  readonly type: "goodbye";
  readonly reason: string;
}

/** A piece of what the two say to each other for their applications; see core/messages. */
export interface Messages {
  readonly type: "messages";
  readonly data: Uint8Array;
}

/** One message on a link. */
export type Frame =
  | Hello
  | ExchangeFrame<MemberRecord>
  | Rumors
  | IndirectProbe
  | IndirectResult
  | Goodbye
  | LinksRequest
  | Links
  | SilentLegacyPeer
  | Messages;
