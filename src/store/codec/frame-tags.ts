// The protobuf tags of `Store` in proto/gossip/v1/gossip.proto. Where two fields share a tag, the frame's kind decides
// which one is meant.

export const FRAME = {
  kind: 0x08,
  name: 0x12,
  clockMs: 0x18,
  shard: 0x20,
  round: 0x28,
  holderEpoch: 0x30,
  previousRound: 0x30,
  isFirst: 0x38,
  needsAll: 0x38,
  isLast: 0x40,
  continues: 0x40,
  from: 0x4a,
  summary: 0x52,
  calls: 0x5a,
  answers: 0x62,
  records: 0x6a,
  receipts: 0x72,
  missing: 0x7a,
} as const;
