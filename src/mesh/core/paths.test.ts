import { expect, test } from "vitest";
import { LoneMessagesCore, OTHER, OWN } from "../../../test/support/lone-messages-core.js";
import { encodeMessage } from "../../../test/support/mesh-core.js";
import { OWN_CAPABILITIES } from "../../base/core/capabilities.js";
import { RejectionCounter } from "../../base/core/rejection.js";
import { MessageCodec } from "../message-codec.js";
import { TUNNEL_CODEC } from "../tunnel-codec.js";
import { Paths } from "./paths.js";

const RELAY = "10.0.0.3:7946";
const INBOUND = [OTHER, RELAY, OWN];

/**
 * Builds a peer with a link to RELAY. `hear` delivers a frame to it, and returns the types of the frames that it sends
 * and the events that it reports.
 */
function linked() {
  const lone = new LoneMessagesCore();
  const listener = { onLinkReady: () => "ready", onLinkOver: () => "over", onData: () => "data" };
  lone.core.add(new Paths(lone.core.context, listener));
  lone.link(1, RELAY, OWN_CAPABILITIES);
  const named = (effects) => effects.map((effect) => effect.message?.type ?? effect);
  const hear = (type, route, fields = {}) => named(lone.hear({ type, id: 7, route, ...fields }));
  return { lone, hear, named };
}

test("a tunnel through other members closes when a data chunk is missing, and delivers no later chunk", () => {
  const { hear } = linked();
  const piece = (seq) => hear("tunnel-data", INBOUND, { seq, data: Uint8Array.of(seq) });
  expect(hear("tunnel-open", INBOUND)).toEqual(["ready"]);
  expect(piece(1)).toEqual(["tunnel-ack", "data"]);
  expect(piece(3)).toEqual(["tunnel-close", "over"]);
  expect(piece(2)).toEqual(["tunnel-close"]);
});

test("a tunnel through other members closes when its liveness probe is not acknowledged", () => {
  const { lone, hear, named } = linked();
  hear("tunnel-open", INBOUND);
  expect(named(lone.tell("onFact", { type: "link-wanted", address: OTHER }))).toEqual([
    "tunnel-data",
  ]);
  expect(named(lone.wait(3_000))).toEqual(["tunnel-close", "over"]);
});

test.each([
  ["that did not come from the previous hop of its route", "tunnel-open", [RELAY, OTHER, OWN]],
  ["that originates at an unknown member", "tunnel-open", ["10.9.9.9:1", RELAY, OWN]],
  ["that accepts a tunnel which the peer never offered", "tunnel-accept", INBOUND],
])("a peer ignores a tunnel frame %s", (_, type, route) => {
  expect(linked().hear(type, route)).toEqual([]);
});

test("a relaying member closes a tunnel if its link to the next hop is missing or has too much data queued", () => {
  const { lone, hear } = linked();
  const piece = () => hear("tunnel-data", [RELAY, OWN, OTHER], { data: new Uint8Array(400_000) });
  expect(piece()).toEqual(["tunnel-close"]);
  lone.link(2, OTHER, OWN_CAPABILITIES);
  lone.tell("onLinkFull", 2, true);
  expect([piece(), piece(), piece()].flat()).toEqual([
    "tunnel-data",
    "tunnel-data",
    "tunnel-close",
  ]);
});

test("the codec round-trips a tunnel frame, and rejects a route of more than 16 members", () => {
  const codec = new MessageCodec().add(TUNNEL_CODEC);
  const copyOf = (frame) => codec.decode(encodeMessage(frame, codec), new RejectionCounter());
  const frame = {
    type: "tunnel-data",
    id: 2 ** 52,
    route: INBOUND,
    seq: 3,
    data: Uint8Array.of(1),
  };
  expect(copyOf(frame)).toEqual(frame);
  expect(copyOf({ ...frame, route: Array(17).fill(OWN) })).toBeUndefined();
});
