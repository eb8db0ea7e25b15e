import { describe, expect, it } from "vitest";
import { heardBy, MessagesNet } from "../../../test/support/messages-net.js";

function texts(name: string, count: number, from = 1): string[] {
  return Array.from({ length: count }, (_, index) => `${name}${index + from}`);
}

describe("Topics in a simulated network of peers", () => {
  it("a topic delivers each message once to each of 20 subscribers, in the publisher's order", () => {
    const net = new MessagesNet(20, "overlay", { seed: 1 });
    const readers = net.nodes.map((_, index) => net.subscribe(index));
    for (const text of texts("a", 50)) {
      net.publish(3, text);
      net.run(1);
    }
    net.run(1_000);
    for (const reader of readers) expect(heardBy(reader)).toEqual(texts("a", 50));
  });

  it('a late subscriber receives the retained messages in order if it starts from "retained", and none of them if it starts from "now"', () => {
    const net = new MessagesNet(5, "overlay", { seed: 2 });
    const retention = { messages: 5, bytes: 1_000, forMs: 60_000 };
    for (const text of texts("a", 20)) net.publish(0, text, retention);
    net.run(1_000);
    const late = net.add();
    const reader = net.subscribe(late, "retained");
    const now = net.subscribe(late, "now");
    net.link(late, 2);
    net.run(1_000);
    expect(heardBy(reader)).toEqual(texts("a", 5, 16));
    expect(heardBy(now)).toEqual([]);
    expect(heardBy(net.subscribe(4, "retained"))).toEqual(texts("a", 5, 16));
  });

  it("existing subscribers receive all of a publisher's first burst of messages, even if the burst exceeds the topic's retention", () => {
    const net = new MessagesNet(5, "overlay", { seed: 2 });
    const readers = net.nodes.map((_, index) => net.subscribe(index));
    net.run(1_000);
    const retention = { messages: 5, bytes: 1_000_000, forMs: 60_000 };
    const large = "x".repeat(20_000);
    for (const text of texts(large, 40)) net.publish(0, text, retention);
    net.run(2_000);
    for (const reader of readers) expect(heardBy(reader)).toEqual(texts(large, 40));
  });

  it("subscribers receive the topic messages from both sides of a network split after it heals", () => {
    const net = new MessagesNet(10, "overlay", { seed: 3 });
    const readers = net.nodes.map((_, index) => net.subscribe(index));
    const retention = { messages: 256, bytes: 100_000, forMs: 3_600_000 };
    net.publish(0, "a1", retention);
    net.run(100);
    net.split((index) => index < 5);
    for (const text of texts("a", 50, 2)) net.publish(0, text, retention);
    for (const text of texts("b", 50)) net.publish(9, text, retention);
    net.run(600_000);
    net.link(2, 7);
    net.link(1, 8);
    net.run(1_000);
    for (const reader of readers) {
      const heard = heardBy(reader);
      expect(heard.filter((text) => text.startsWith("a"))).toEqual(texts("a", 51));
      expect(heard.filter((text) => text.startsWith("b"))).toEqual(texts("b", 50));
    }
  });

  it("a subscriber gets a gap with the number of missed messages if they fell out of the topic's retention while it was cut off", () => {
    const net = new MessagesNet(4, "ring", { seed: 4 });
    const reader = net.subscribe(3);
    const retention = { messages: 10, bytes: 100_000, forMs: 60_000 };
    net.publish(0, "a1", retention);
    net.run(100);
    net.split((index) => index === 3);
    for (const text of texts("a", 49, 2)) net.publish(0, text, retention);
    net.run(10_000);
    net.link(3, 1);
    net.run(1_000);
    expect(heardBy(reader)).toEqual(["a1", "n0!39", ...texts("a", 10, 41)]);
  });

  it("all surviving subscribers end up with the same messages when the publisher crashes during a burst", () => {
    const net = new MessagesNet(30, "overlay", { seed: 5, loss: 0.25 });
    const readers = net.nodes.map((_, index) => net.subscribe(index));
    for (const text of texts("a", 200)) {
      net.publish(0, text);
      net.run(3);
    }
    net.crash(0);
    net.run(10_000);
    const heard = readers.slice(1).map((reader) => heardBy(reader));
    expect(new Set(heard.map((some) => some.join())).size).toBe(1);
    expect(heard[0]).toEqual(texts("a", heard[0]?.length ?? 0));
    expect(heard[0]?.length).toBeGreaterThan(100);
  });

  it("two peers whose topic logs are equal exchange only two topic frames on a new link", () => {
    const net = new MessagesNet(3, "ring", { seed: 7 });
    for (const text of texts("a", 20)) net.publish(0, text);
    net.run(1_000);
    net.cut(1, 2);
    net.run(0);
    net.resetTraffic();
    net.link(1, 2);
    net.run(1_000);
    expect(net.frames.filter(({ type }) => type.startsWith("topic"))).toHaveLength(2);
  });

  it("a new member receives a restarted publisher's old retained messages, then a gap that marks the restart, and then the new messages", () => {
    const net = new MessagesNet(3, "overlay", { seed: 2 });
    const retention = { messages: 500, bytes: 1_000_000, forMs: 60_000 };
    const long = "x".repeat(1_000);
    for (const text of texts(`${long}a`, 100)) net.publish(0, text, retention);
    net.run(1_000);
    net.crash(0);
    net.restart(0);
    net.link(0, 1);
    net.run(1_000);
    for (const text of texts("b", 10)) net.publish(0, text, retention);
    net.run(1_000);
    const late = net.add();
    const reader = net.subscribe(late, "retained");
    net.link(late, 2);
    net.run(2_000);
    expect(heardBy(reader)).toEqual([...texts(`${long}a`, 100), "n0!0", ...texts("b", 10)]);
  });

  it("a new member receives all retained topic messages without a gap, even if its link to the publisher is replaced during the transfer", () => {
    const net = new MessagesNet(1);
    for (const text of texts("a", 5)) net.publish(0, text);
    const reader = net.subscribe(net.add(), "retained");
    net.link(0, 1);
    net.run(0);
    net.publish(0, "a6");
    net.run(1);
    net.cut(0, 1);
    net.run(400);
    net.link(0, 1);
    net.run(1_000);
    expect(heardBy(reader)).toEqual(texts("a", 6));
  });

  it("a subscriber gets a gap between the messages from before and after a publisher's restart", () => {
    const net = new MessagesNet(4, "overlay", { seed: 6 });
    const reader = net.subscribe(3);
    net.publish(0, "a1");
    net.run(100);
    net.crash(0);
    net.run(1_000);
    net.restart(0);
    net.link(0, 1);
    net.publish(0, "b1");
    net.run(1_000);
    expect(heardBy(reader)).toEqual(["a1", "n0!0", "b1"]);
  });

  it("a subscriber treats a change of the publisher's generation number as a restart, and reports a gap before the next message", () => {
    const net = new MessagesNet(3, "overlay", { seed: 8 });
    const reader = net.subscribe(2);
    net.publish(0, "a1");
    net.run(100);
    net.nodes[0].generation += 1_000;
    net.publish(0, "b1");
    net.run(100);
    expect(heardBy(reader)).toEqual(["a1", "n0!0", "b1"]);
  });
});

it("a late subscriber receives the retained messages of two publishers interleaved in the order of their hybrid-clock timestamps", () => {
  const net = new MessagesNet(2, "overlay", { seed: 1 });
  const values = ["a", "b", "c", "d"];
  for (const [index, value] of values.entries()) {
    net.publish(index % 2, value);
    net.run(100);
  }
  expect(heardBy(net.subscribe(0, "retained"))).toEqual(values);
});

it("a late subscriber gets retained messages and the gap in order if the publisher restarts with a slow clock", () => {
  const net = new MessagesNet(2, "overlay", { seed: 1 });
  for (const text of texts("a", 2)) net.publish(0, text);
  net.run(100);
  net.restart(0);
  net.nodes[0].skewMs = -30_000;
  // The restarted node publishes before it receives its earlier messages, which would advance its hybrid clock.
  for (const text of texts("b", 2)) net.publish(0, text);
  net.run(1_000);
  expect(heardBy(net.subscribe(1, "retained"))).toEqual(["a1", "a2", "n0!0", "b1", "b2"]);
});
