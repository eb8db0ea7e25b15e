// The tags of the frames in proto/gossip/v1/gossip.proto: a field's number times 8, plus its wire type (0 for varints,
// 2 for length-delimited fields). The tests compare them with the generated code.

/** The tag of each kind of frame. All of them are nested protobuf messages. */
export const FRAME = {
  hello: 0x0a,
  probe: 0x12,
  "probe-answer": 0x1a,
  "symbols-request": 0x22,
  symbols: 0x2a,
  "records-request": 0x32,
  records: 0x3a,
  rumors: 0x42,
  "indirect-probe": 0x4a,
  "indirect-result": 0x52,
  goodbye: 0x5a,
  "links-request": 0x62,
  links: 0x6a,
  "silent-original": 0x72,
  messages: 0xa2,
} as const;

/** The tag of the sequence number, which is the same in every frame that has one. */
export const SEQ = 0x08;

export const HELLO = {
  cluster: 0x0a,
  address: 0x12,
  generation: 0x18,
  minVersion: 0x20,
  maxVersion: 0x28,
  originals: 0x32,
  clock: 0x38,
  process: 0x40,
  clusterIds: 0x4a,
  merging: 0x50,
  capabilities: 0x58,
  release: 0x62,
} as const;
export const FINGERPRINT = { lanes: 0x0a, count: 0x10 } as const;
export const PROBE = { fingerprint: 0x12 } as const;
export const PROBE_ANSWER = {
  comparison: 0x10,
  symbols: 0x1a,
  addresses: 0x22,
  turnInMs: 0x28,
} as const;
export const SYMBOLS_REQUEST = { from: 0x10, count: 0x18 } as const;
export const SYMBOLS = { from: 0x10, symbols: 0x1a } as const;
export const RECORDS_REQUEST = { hashes: 0x12, all: 0x18 } as const;
export const RECORDS = { records: 0x12, deflated: 0x1a, last: 0x20 } as const;
export const RUMORS = { records: 0x0a, first: 0x10, unconfirmed: 0x18, agesUs: 0x22 } as const;
export const INDIRECT_PROBE = { address: 0x12, generation: 0x18, qualityCheck: 0x20 } as const;
export const INDIRECT_RESULT = { result: 0x10, late: 0x18 } as const;
export const GOODBYE = { reason: 0x0a } as const;
export const SILENT_LEGACY_PEER = { address: 0x0a } as const;
export const MESSAGES = { data: 0x0a } as const;

export const LINKS = { links: 0x12 } as const;
export const LINK_REPORT = {
  address: 0x0a,
  outbound: 0x10,
  neighbour: 0x18,
  roundTripUs: 0x20,
  silentForMs: 0x28,
  probe: 0x30,
} as const;

/** The possible results of comparing two member lists in an exchange, indexed by their number on the wire. */
export const COMPARISONS = ["same", "different", "whole-list", "busy"] as const;
/** Results of an indirect probe, by wire number. */
export const PROBE_RESULTS = [undefined, "reachable", "silent", "refused"] as const;
