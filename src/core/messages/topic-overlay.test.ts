// Topic messages go to the neighbours that support topics, and to members that consider us their neighbour.

import { expect, it } from "vitest";
import { LoneMessagesCore, OTHER, runOf } from "../../../test/support/lone-messages-core.js";
import { DEFAULT_RETENTION } from "./topic-log.js";

const VALUE = { encoding: "bytes", payload: Uint8Array.of(1) } as const;

/** The links used when a message is published. */
function linksUsed(lone: LoneMessagesCore): number[] {
  lone.publish("t", VALUE, DEFAULT_RETENTION);
  const used = lone.wait(100).flatMap((effect) => (effect.type === "send" ? [effect.linkId] : []));
  return [...new Set(used)];
}

it("sends messages to neighbours that know topics, and to nobody else", () => {
  const lone = new LoneMessagesCore();
  lone.link(1, OTHER, 3);
  lone.link(2, "10.0.0.3:7946", 3);
  expect(linksUsed(lone)).toEqual([1]);
  const older = new LoneMessagesCore();
  older.link(1, OTHER, 1);
  expect(linksUsed(older)).toEqual([]);
});

it("uses the link of a member that takes us for its neighbour, for a while", () => {
  const lone = new LoneMessagesCore();
  lone.statuses.set("10.0.0.3:7946", "live");
  lone.link(2, "10.0.0.3:7946");
  lone.hear({ type: "topic-messages", runs: [runOf()] }, 2);
  expect(linksUsed(lone)).toEqual([2]);
  lone.wait(20_000);
  lone.neighbours = new Set([OTHER]);
  lone.core.update(lone.now);
  expect(linksUsed(lone)).toEqual([]);
});

it("uses the latest link to a neighbour, and the one before it once that is over", () => {
  const lone = new LoneMessagesCore();
  lone.link(1, OTHER, 3);
  lone.link(2, OTHER, 3);
  expect(linksUsed(lone)).toEqual([2]);
  lone.core.handle({ type: "link-over", linkId: 2 }, lone.now);
  lone.core.update(lone.now);
  expect(new Set(linksUsed(lone))).toEqual(new Set([1]));
});

it("begins with what there is on a link that comes later", () => {
  const lone = new LoneMessagesCore();
  expect(linksUsed(lone)).toEqual([]);
  lone.link();
  lone.core.update(lone.now);
  expect(lone.core.takeEffects()).toMatchObject([{ message: { type: "topics-hash" } }]);
});

it("takes few for neighbours that say so, and none that is no member", () => {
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

it("asks for a link to a neighbour only while it is one, and not before the first publish", () => {
  const lone = new LoneMessagesCore();
  expect(lone.wait(100)).toEqual([]);
  lone.publish("t", VALUE, DEFAULT_RETENTION);
  expect(lone.wait(100)).toContainEqual({ type: "use-link", address: OTHER });
  lone.neighbours = new Set();
  lone.core.update(lone.now);
  expect(lone.wait(20_000)).toEqual([]);
});

it("does not begin anew with a neighbour when an unused link to it ends", () => {
  const lone = new LoneMessagesCore();
  lone.link(1);
  lone.link(2);
  linksUsed(lone);
  lone.core.handle({ type: "link-over", linkId: 1 }, lone.now);
  lone.core.update(lone.now);
  expect(lone.core.takeEffects()).toEqual([]);
});
