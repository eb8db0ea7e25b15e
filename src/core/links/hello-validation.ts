// Validates a hello, the first frame on a link: decides whether we link with its sender.

import { parseAddress } from "../base/address.js";
import type { Hello } from "./frames.js";

/** The protocol version that this peer speaks. */
export const PROTOCOL_VERSION = 1;

/** Optional features, as the bits whose sum a hello carries. */
export const CAPABILITIES = {
  requests: 1,
  topics: 2,
  /** Batches, headers, topics without retention, and confirmations. */
  topicBatches: 8,
  registry: 4,
  maps: 16,
  requestHeaders: 32,
  /** Shards and singletons, and the owner rules that came with them. */
  shards: 64,
} as const;
/** All capabilities of this version. */
export const OWN_CAPABILITIES = Object.values<number>(CAPABILITIES).reduce((sum, bit) => sum | bit);

/** Why we refuse a peer with this hello; undefined if we accept it. */
export function helloFault(hello: Hello, ownCluster: string): string | undefined {
  const { cluster, minVersion, maxVersion, address } = hello;
  if (cluster !== ownCluster) {
    return `this is cluster "${ownCluster}" and not "${cluster}": check the option cluster of both peers`;
  }
  if (minVersion > PROTOCOL_VERSION || maxVersion < PROTOCOL_VERSION) {
    return `this peer speaks version ${PROTOCOL_VERSION} of the protocol, not ${minVersion} to ${maxVersion}: update the older peer`;
  }
  if (parseAddress(address) === undefined) return `"${address}" is no address to be dialled`;
  return undefined;
}
