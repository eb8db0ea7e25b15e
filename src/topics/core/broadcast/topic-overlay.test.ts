// Tests which links carry topic messages. A peer uses its links to neighbours, and its links to
// members that consider the peer their neighbour.

import { expect, it } from "vitest";
import { LoneMessagesCore, OTHER, runOf } from "../../../../test/support/lone-messages-core.js";
import { DEFAULT_RETENTION } from "../state/topic-log.js";

const VALUE = { encoding: "bytes", payload: Uint8Array.of(1) } as const;

/** Publishes a message, and returns the IDs of the links on which the peer then sends frames. */
function linksUsed(lone: LoneMessagesCore): number[] {
  lone.publish("t", VALUE, DEFAULT_RETENTION);
  const used = lone.wait(100).flatMap((effect) => (effect.type === "send" ? [effect.linkId] : []));
  return [...new Set(used)];
}

it("a peer sends topic messages to a neighbour, but not to a non-neighbour that has sent nothing", () => {
  const lone = new LoneMessagesCore();
  lone.link(1, OTHER);
  lone.link(2, "10.0.0.3:7946");
  expect(linksUsed(lone)).toEqual([1]);
});

it("a peer temporarily sends topic messages to a non-neighbour that has sent it topic messages", () => {
  const lone = new LoneMessagesCore();
  lone.statuses.set("10.0.0.3:7946", "live");
  lone.link(2, "10.0.0.3:7946");
  lone.hear({ type: "topic-messages", runs: [runOf()] }, 2);
  expect(linksUsed(lone)).toEqual([2]);
  lone.wait(20_000);
  lone.neighbours = new Set([OTHER]);
  lone.core.topics.update(lone.now);
  expect(linksUsed(lone)).toEqual([]);
});

it("a peer sends topic messages on the newest of two links to a neighbour, and falls back to the older link when the newest closes", () => {
  const lone = new LoneMessagesCore();
  lone.link(1, OTHER);
  lone.link(2, OTHER);
  expect(linksUsed(lone)).toEqual([2]);
  lone.core.onLinkOver(2, lone.now);
  lone.core.topics.update(lone.now);
  expect(new Set(linksUsed(lone))).toEqual(new Set([1]));
});

it("a peer that has published sends the hash of its topic logs when a link to a neighbour opens", () => {
  const lone = new LoneMessagesCore();
  expect(linksUsed(lone)).toEqual([]);
  expect(lone.link()).toMatchObject([{ message: { type: "topics-hash" } }]);
});

it("a peer sends topic messages to at most 16 non-neighbours that have sent it topic frames, and never to a non-member", () => {
  const lone = new LoneMessagesCore();
  lone.link(1, "10.0.9.9:7946");
  lone.hear({ type: "topic-messages", runs: [runOf()] }, 1);
  expect(linksUsed(lone)).toEqual([]);
  for (let index = 2; index < 100; index += 1) {
    const address = `10.0.1.${index}:7946`;
    lone.statuses.set(address, "live");
    lone.link(index, address);
    lone.hear({ type: "topic-prune", logs: [] }, index);
  }
  expect(new Set(linksUsed(lone)).size).toBe(16);
});

it("a peer does not resynchronise its topic logs with a neighbour when a second, unused link to that neighbour closes", () => {
  const lone = new LoneMessagesCore();
  lone.link(1);
  lone.link(2);
  linksUsed(lone);
  lone.core.onLinkOver(1, lone.now);
  lone.core.topics.update(lone.now);
  expect(lone.core.effects(lone.now)).toEqual([]);
});
