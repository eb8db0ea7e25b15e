// The protobuf field tags of `Message` in proto/gossip/v1/gossip.proto, for the hand-written codec; see native-tags.ts.
// The tests compare them with the generated code.

/** The protobuf tags of the three kinds of request message. */
export const MESSAGE = { request: 0x0a, answers: 0x12, cancel: 0x1a } as const;

/**
 * The protobuf tags of the `process` and `id` fields, which identify a request. They are the same in all messages about
 * that request.
 */
export const QUESTION_ID = { process: 0x08, id: 0x10 } as const;
export const REQUEST = {
  asker: 0x1a,
  name: 0x22,
  payload: 0x2a,
  timeoutMs: 0x30,
  ended: 0x3a,
  route: 0x42,
  epoch: 0x4a,
  keyHash: 0x50,
  where: 0x5a,
  isAnyEpoch: 0x60,
  key: 0x6a,
  headers: 0x72,
} as const;
export const HOP = { address: 0x0a, below: 0x10, relaysOnly: 0x18, generation: 0x20 } as const;
export const PAYLOAD = { encoding: 0x08, data: 0x12 } as const;
export const ANSWERS = { answers: 0x1a } as const;
export const ANSWER = {
  address: 0x0a,
  outcome: 0x10,
  payload: 0x1a,
  code: 0x22,
  reason: 0x2a,
} as const;

/** Request outcomes, by wire number. */
export const OUTCOMES = [
  undefined,
  "answered",
  "no-handler",
  "refused",
  "handler-failed",
  "lost",
  "restarted",
] as const;
