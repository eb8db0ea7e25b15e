// Tests link inquiries, in which a peer asks another peer for a list of its links: their rate limit, concurrency and
// timeouts. One real membership core talks to scripted peers.

import { describe, expect, test } from "vitest";
import { type ForgedPeer, forged, LoneNode } from "../../../../test/support/lone-node.js";
import { addressOf } from "../../../../test/support/native-records.js";
import { LINKS_ANSWER_INTERVAL_MS } from "../../../base/core/timing/native-timing.js";
import { MAX_LINK_INQUIRIES, MAX_LINKS_REPORTED } from "./link-inquiries.js";

const TIMEOUT_MS = 5_000;
const LINK = {
  address: addressOf(900),
  isOutbound: true,
  isNeighbour: true,
  roundTripMs: 2,
  silentForMs: 3,
  isLatestProbeTimely: true,
};

/** A core with links to `count` members. */
function linkedTo(count: number): { lone: LoneNode; peers: ForgedPeer[] } {
  const lone = new LoneNode();
  const peers = Array.from({ length: count }, (_, index) => lone.meets(addressOf(index + 2)));
  peers[0]?.tells(...peers.map(({ address }) => forged(address)));
  return { lone, peers };
}

function ask(lone: LoneNode, id: number, address: string, timeoutMs = TIMEOUT_MS): void {
  lone.act((core, now) => core.askLinks(id, address, timeoutMs, now));
}

/** The sequence numbers of the `links-request` frames that a peer received. */
function questionsTo(peer: ForgedPeer | undefined): number[] {
  const frames = peer?.received ?? [];
  return frames.flatMap((frame) => (frame.type === "links-request" ? [frame.seq] : []));
}

function answersTo(peer: ForgedPeer | undefined) {
  const frames = peer?.received ?? [];
  return frames.flatMap((frame) => (frame.type === "links" ? [frame] : []));
}

describe("a peer that is asked for a list of its links", () => {
  test("a peer answers requests for its list of open links at most once per LINKS_ANSWER_INTERVAL_MS on each link", () => {
    const { lone, peers } = linkedTo(2);
    const [one, other] = peers;
    one?.sends({ type: "links-request", seq: 7 });
    one?.sends({ type: "links-request", seq: 8 });
    other?.sends({ type: "links-request", seq: 9 });
    expect(answersTo(one).map(({ seq }) => seq)).toEqual([7]);
    expect(answersTo(other).map(({ seq }) => seq)).toEqual([9]);
    expect(lone.rejected("frame-too-often")).toBe(1);
    const addresses = answersTo(one)[0]?.links.map(({ address }) => address);
    expect(addresses).toEqual(peers.map(({ address }) => address));

    lone.advance(LINKS_ANSWER_INTERVAL_MS - 1);
    one?.sends({ type: "links-request", seq: 10 });
    expect(lone.rejected("frame-too-often")).toBe(2);
    lone.advance(1);
    one?.sends({ type: "links-request", seq: 11 });
    expect(answersTo(one).map(({ seq }) => seq)).toEqual([7, 11]);
  });

  test("a peer truncates its reported list of links to MAX_LINKS_REPORTED, and puts the links to neighbours first", () => {
    const { lone, peers } = linkedTo(MAX_LINKS_REPORTED + 50);
    peers[0]?.sends({ type: "links-request", seq: 7 });
    const told = answersTo(peers[0])[0]?.links ?? [];
    expect(told).toHaveLength(MAX_LINKS_REPORTED);
    const neighbours = new Set(lone.core.neighbours.keys());
    const first = told.slice(0, neighbours.size);
    expect(new Set(first.map(({ address }) => address))).toEqual(neighbours);
  });
});

describe("a peer that asks other peers for a list of their links", () => {
  test("concurrent askLinks calls, which ask a peer for its open links, share one request and one answer", () => {
    const { lone, peers } = linkedTo(2);
    const [one, other] = peers;
    ask(lone, 1, one?.address ?? "");
    ask(lone, 2, one?.address ?? "");
    const [seq = 0, ...more] = questionsTo(one);
    expect(more).toEqual([]);
    // An answer from another peer, or with another sequence number, is ignored.
    other?.sends({ type: "links", seq, links: [LINK] });
    one?.sends({ type: "links", seq: seq + 1, links: [LINK] });
    expect(lone.inquiries).toEqual([]);
    one?.sends({ type: "links", seq, links: [LINK] });
    one?.sends({ type: "links", seq, links: [] });
    expect(lone.inquiries).toEqual([
      { type: "links-told", id: 1, links: [LINK] },
      { type: "links-told", id: 2, links: [LINK] },
    ]);
  });

  test("a peer delays its second request for a member's open links, to stay within that member's rate limit", () => {
    const { lone, peers } = linkedTo(1);
    const [one] = peers;
    ask(lone, 1, one?.address ?? "");
    one?.sends({ type: "links", seq: questionsTo(one)[0] ?? 0, links: [] });
    ask(lone, 2, one?.address ?? "");
    lone.advance(LINKS_ANSWER_INTERVAL_MS);
    expect(questionsTo(one)).toHaveLength(1);
    lone.advance(1_000);
    expect(questionsTo(one)).toHaveLength(2);
  });

  test("each caller that asks a peer for its open links times out at its own deadline, even if the callers share one request", () => {
    const { lone, peers } = linkedTo(1);
    const address = peers[0]?.address ?? "";
    ask(lone, 1, address, 1_000);
    ask(lone, 2, address, 2_000);
    lone.advance(999);
    expect(lone.inquiries).toEqual([]);
    lone.advance(1);
    expect(lone.inquiries).toEqual([{ type: "links-untold", id: 1, isTimeout: true, reason: "" }]);
    lone.advance(1_000);
    expect(lone.inquiries.map(({ id }) => id)).toEqual([1, 2]);
  });

  test("a peer asks at most MAX_LINK_INQUIRIES members for their open links at a time, and sends queued requests as answers arrive", () => {
    const { lone, peers } = linkedTo(MAX_LINK_INQUIRIES + 3);
    for (const [index, { address }] of peers.entries()) ask(lone, index, address);
    const asked = () => peers.filter((peer) => questionsTo(peer).length > 0);
    expect(asked()).toHaveLength(MAX_LINK_INQUIRIES);
    for (const peer of asked().slice(0, 2)) {
      peer.sends({ type: "links", seq: questionsTo(peer)[0] ?? 0, links: [] });
    }
    expect(asked()).toHaveLength(MAX_LINK_INQUIRIES + 2);
    lone.advance(TIMEOUT_MS);
    expect(lone.inquiries).toHaveLength(peers.length);
    expect(lone.inquiries.filter(({ type }) => type === "links-told")).toHaveLength(2);
  });

  test("askLinks, which asks a member for its open links, fails immediately if the link that carries the request closes", () => {
    const { lone, peers } = linkedTo(3);
    const [one] = peers;
    ask(lone, 1, one?.address ?? "");
    one?.sends({ type: "goodbye", reason: "it goes" });
    expect(lone.inquiries).toEqual([
      { type: "links-untold", id: 1, isTimeout: false, reason: "it goes" },
    ]);
  });
});
