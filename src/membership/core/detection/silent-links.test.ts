import { expect, test } from "vitest";
import { FRAME_BYTES } from "../replication/frame-batches.js";
import { SilentLinks } from "./silent-links.js";

test("a peer that receives large message frames probes their sender at most once per probe timeout, while a small frame triggers no probe", () => {
  const sent = [];
  const { facts } = new SilentLinks({
    timing: { probeTimeoutMs: 500 },
    control: { send: (_link, { type }) => sent.push(type) },
    prober: { pending: { nextSeq: () => 1 } },
  });
  const link = { isReady: true };
  const hear = (bytes, now) => {
    facts.heard({ link, frame: { type: "messages", data: new Uint8Array(bytes) } }, now);
    return sent.splice(0);
  };
  expect(hear(100, 0)).toEqual([]);
  expect([0, 499, 500].map((now) => hear(FRAME_BYTES, now))).toEqual([["probe"], [], ["probe"]]);
});
