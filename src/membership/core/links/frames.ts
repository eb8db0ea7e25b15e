// The frames of the native protocol, as the core sees them. src/membership/codec/native-dialect.ts encodes and decodes
// them, and proto/gossip/v1/gossip.proto documents each field.

import type { ExchangeFrame } from "../replication/exchange-frames.js";
import type { ProbeResult } from "../table/history.js";
import type { SentRecord } from "../table/member-record.js";
import type { LinkDetail } from "./link-details.js";

/** The first frame on a link, which identifies its sender. */
export interface Hello {
  readonly type: "hello";
  readonly cluster: string;
  readonly address: string;
  readonly generation: number;
  readonly minVersion: number;
  readonly maxVersion: number;
  /** A sample of the members that speak only the legacy protocol. */
  readonly originals: readonly string[];
  /** The sender's time of day, in milliseconds since 2024; 0 if not sent. */
  readonly clock: number;
  /**
   * A random ID that identifies the sender's process.
   */
  readonly process: number;
  /**
   * The ids of the sender's cluster, with the current id first. Empty if the sender has never been part of a cluster.
   */
  readonly clusterIds: readonly number[];
  /** Whether this link may merge two separate clusters. */
  readonly isMerging: boolean;
  /** The features that the sender supports besides membership, as a sum of capability bits. */
  readonly capabilities: number;
  /** The version of the sender's package. Empty for releases before 0.13.0. */
  readonly release: string;
}

/** Membership changes that are being gossiped through the cluster. */
export interface Rumors {
  readonly type: "rumors";
  readonly records: readonly SentRecord[];
  /** True if the rumors originate at the sender. */
  readonly first: boolean;
  /** True if the failure declarations are unconfirmed, so the accused members still have time to refute them. */
  readonly unconfirmed: boolean;
  /** The age of each rumor when it was sent, if known. */
  readonly agesMs?: readonly (number | undefined)[] | undefined;
}

/** Asks a watcher about a member that did not answer the sender's own probe. */
export interface IndirectProbe {
  readonly type: "indirect-probe";
  readonly seq: number;
  readonly address: string;
  readonly generation: number;
  /**
   * The number of probes that the watcher is asked to send to `address`, to measure packet loss. 0 requests an ordinary
   * single probe.
   */
  readonly qualityCheck: number;
}

/** The answer to an indirect probe. */
export interface IndirectResult {
  readonly type: "indirect-result";
  readonly seq: number;
  readonly result: ProbeResult;
  /**
   * If the request asked for a series of probes to measure packet loss, the number of probes that were not answered in
   * time.
   */
  readonly late: number;
}

/** Asks the receiving peer for a list of its open links. */
export interface LinksRequest {
  readonly type: "links-request";
  readonly seq: number;
}

/** The answer to a `links-request` frame: a list of the sender's open links. */
export interface Links {
  readonly type: "links";
  readonly seq: number;
  readonly links: readonly LinkDetail[];
}

/** Reports that a legacy-only member did not answer the sender. */
export interface SilentLegacyPeer {
  readonly type: "silent-original";
  readonly address: string;
}

/** The last message on a link. */
interface Goodbye {
  readonly type: "goodbye";
  readonly reason: string;
}

/** A chunk of the byte stream that carries application messages over a link; see src/mesh/message-stream.ts. */
export interface Messages {
  readonly type: "messages";
  readonly data: Uint8Array;
}

/** One message on a link. */
export type Frame =
  | Hello
  | ExchangeFrame
  | Rumors
  | IndirectProbe
  | IndirectResult
  | Goodbye
  | LinksRequest
  | Links
  | SilentLegacyPeer
  | Messages;
