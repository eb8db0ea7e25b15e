// Checks on a real link that a frame type known only to a later version is dropped and counted, and that the link stays
// open.

import type { Peer } from "gossip";
import { expect, onTestFinished, test } from "vitest";
import { DEFAULT_LIMITS } from "../../../src/base/core/limits.js";
import { RejectionCounter } from "../../../src/base/core/rejection.js";
import { LINK_METHOD, NativeCodec } from "../../../src/membership/codec/native-dialect.js";
import type { Frame } from "../../../src/membership/core/links/frames.js";
import { GrpcTransport } from "../../../src/transport/grpc/grpc-transport.js";
import { eventually } from "../../support/eventually.js";
import { helloOf } from "../../support/hello.js";
import { startPeer } from "../../support/peers.js";

/** Two frames: one of an unknown type (field 500), and one of a known type that lacks a required field. */
const LATER = [Buffer.from("a21f020801", "hex"), Buffer.from("4a00", "hex")];

test("a peer drops and counts a frame of an unknown type and a malformed frame, and keeps the link open", async () => {
  const peer: Peer = await startPeer();
  const transport = new GrpcTransport(DEFAULT_LIMITS);
  onTestFinished(() => transport.close());
  const codec = new NativeCodec(DEFAULT_LIMITS);
  const received: Frame[] = [];
  let isEnded = false;
  const link = transport.openLink(
    { address: peer.address, method: LINK_METHOD, timeoutMs: 10_000 },
    {
      onFrame: (bytes) => {
        const frame = codec.decode(bytes, new RejectionCounter());
        if (frame !== undefined) received.push(frame);
      },
      onDrained: () => {},
      onEnd: () => {
        isEnded = true;
      },
    },
  );
  const send = (frame: Frame): void => link.send(codec.encode(frame).slice());
  send({ ...helloOf("127.0.0.1:1", 1), isMerging: true });
  for (const bytes of LATER) link.send(bytes);
  send({ type: "probe", seq: 77, fingerprint: undefined });
  await eventually(() => {
    expect(received).toContainEqual({
      type: "probe-answer",
      seq: 77,
      comparison: { type: "same" },
    });
  });
  expect(isEnded).toBe(false);
  expect(peer.stats().rejected).toMatchObject({ "frame-unknown": 1, "address-empty": 1 });
  link.close();
});
