// Tests of the simulated TCP connection: how long a dial takes and how it fails, in-order delivery under packet loss,
// and how a connection ends.

import { describe, expect, test } from "vitest";
import {
  BareWorld,
  type BareWorldOptions,
  Notes,
  TEN_MS,
} from "../../../test/simulated/simulator/bare-world.js";
import { Connection } from "./connection.js";
import type { Host } from "./host.js";

interface Scene {
  readonly world: BareWorld;
  readonly notes: Notes;
  readonly from: Host;
  readonly to: Host;
  readonly connection: Connection;
}

/** Two hosts, and a connection that has not been dialled. */
function scene(options: BareWorldOptions = {}): Scene {
  const world = new BareWorld(options);
  const notes = new Notes(world);
  const from = world.host();
  const to = world.host();
  const connection = new Connection(world.world, from, to);
  connection.onEnd((end) => notes.note(end));
  return { world, notes, from, to, connection };
}

/** Dials, and records the time at which each side sees the connection as established. */
function dial({ notes, to, connection }: Scene): void {
  connection.whenReady(notes.noting("ready"));
  connection.dial(() => {
    to.inbound.add(connection);
    notes.note("accepted");
  });
}

/** An established connection. */
function connected(options: BareWorldOptions = {}): Scene {
  const made = scene(options);
  dial(made);
  made.world.advance(100);
  made.notes.all.length = 0;
  return made;
}

describe("a simulated dial", () => {
  test("a simulated dial takes one round trip", () => {
    const made = scene();
    dial(made);
    made.world.advance(1_000);
    expect(made.notes.all).toEqual([
      [10, "accepted"],
      [20, "ready"],
    ]);
  });

  test("a simulated dial takes two additional round trips with TLS", () => {
    const made = scene({ network: { ...TEN_MS, tls: true } });
    dial(made);
    made.world.advance(1_000);
    expect(made.notes.all).toEqual([
      [10, "accepted"],
      [60, "ready"],
    ]);
  });

  test("a simulated dial to a host without a running process is refused after one round trip", () => {
    const made = scene();
    made.to.endProcess();
    dial(made);
    made.world.advance(10_000);
    expect(made.notes.all).toEqual([[20, "refused"]]);
  });

  test("a simulated dial to a host that has vanished gets no answer and stays pending", () => {
    const made = scene();
    made.to.isUp = false;
    dial(made);
    made.world.advance(100_000);
    expect(made.notes.all).toEqual([]);
    expect(made.connection.isEnded).toBe(false);
  });

  test.each([
    ["there", true],
    ["back", false],
  ])(
    "a simulated dial is retried after 1 s, 2 s and 4 s while its packets are lost on the way %s",
    (_way, isThere) => {
      const made = scene();
      const { world, from, to } = made;
      world.network.cut([isThere ? from : to], [isThere ? to : from]);
      dial(made);
      world.advance(3_500);
      world.network.heal();
      world.advance(10_000);
      // The attempts at 0 s, 1 s and 3 s fail, and the attempt at 7 s succeeds. If the return path is cut, each attempt
      // fails 10 ms later, when its answer is lost.
      const late = isThere ? 0 : 3 * 10;
      expect(made.notes.all).toEqual([
        [7_010 + late, "accepted"],
        [7_020 + late, "ready"],
      ]);
    },
  );

  test("a one-way firewall refuses a simulated dial in one direction, and allows a dial in the opposite direction", () => {
    const made = scene();
    const { world, from, to } = made;
    world.network.refuse([from], [to]);
    dial(made);
    const back = new Connection(world.world, to, from);
    back.whenReady(made.notes.noting("ready the other way"));
    back.dial(() => {});
    world.advance(10_000);
    expect(made.notes.all).toEqual([
      [20, "refused"],
      [20, "ready the other way"],
    ]);
  });

  test("a simulated connection does not become ready if the dialling process exits during the dial", () => {
    const made = scene();
    dial(made);
    made.world.advance(15);
    made.from.endProcess();
    made.from.startProcess();
    made.world.advance(1_000);
    expect(made.notes.all).toEqual([[10, "accepted"]]);
  });

  test("a simulated dial to a paused process succeeds, because the operating system accepts the connection", () => {
    const made = scene();
    made.to.pause();
    dial(made);
    made.world.advance(1_000);
    expect(made.notes.all).toEqual([[20, "ready"]]);
  });
});

describe("a message on a simulated connection", () => {
  test("messages on a simulated connection arrive in the order in which they were sent, despite jitter and packet loss", () => {
    const { world, connection } = connected({
      network: { latency: { oneWayMs: 1, jitterMs: 50 }, lossRate: 0.2 },
    });
    const arrived: number[] = [];
    const sent = Array.from({ length: 300 }, (_, number) => number);
    for (const number of sent) {
      connection.forward.send(100, () => arrived.push(number));
      world.advance(1);
    }
    world.advance(600_000);
    expect(arrived).toEqual(sent);
  });

  test("a simulated connection retransmits a message after 0.2, 0.4 and 0.8 s while packets are lost", () => {
    const { world, notes, from, to, connection } = connected();
    world.network.cut([from], [to]);
    connection.forward.send(100, notes.noting("arrived"));
    // Keep the network cut for 700 ms, so that the first transmission and the retransmissions at 0.2 s and 0.6 s are
    // lost.
    world.advance(700);
    world.network.heal();
    world.advance(10_000);
    expect(notes.all).toEqual([[100 + 1_400 + 10, "arrived"]]);
  });

  test("a simulated connection delays a message until an earlier lost message arrives, and fast-retransmits the lost message", () => {
    const { world, notes, from, to, connection } = connected();
    world.network.cut([from], [to]);
    connection.forward.send(100, notes.noting("first"));
    world.advance(50);
    world.network.heal();
    connection.forward.send(100, notes.noting("second"));
    world.advance(10_000);
    // The second message arrives at 160 ms, and its acknowledgement at 170 ms triggers the retransmit. Without that,
    // the first message would be resent at 300 ms.
    expect(notes.all.map(([atMs, what]) => [Math.round(atMs), what])).toEqual([
      [180, "first"],
      [180, "second"],
    ]);
  });

  test("a simulated connection does not fast-retransmit a lost message when only an earlier message is acknowledged", () => {
    const { world, notes, from, to, connection } = connected();
    connection.forward.send(100, notes.noting("first"));
    world.network.cut([from], [to]);
    connection.forward.send(100, notes.noting("second"));
    world.advance(50);
    world.network.heal();
    world.advance(10_000);
    expect(notes.all.map(([atMs, what]) => [Math.round(atMs), what])).toEqual([
      [110, "first"],
      [310, "second"],
    ]);
  });

  test("a lost message on a simulated connection does not delay messages in the other direction or on another connection", () => {
    const { world, notes, from, to, connection } = connected();
    const other = world.host();
    const second = new Connection(world.world, from, other);
    second.dial(() => {});
    world.advance(100);
    world.network.cut([from], [to]);
    connection.forward.send(100, notes.noting("lost at first"));
    connection.backward.send(100, notes.noting("the other way"));
    second.forward.send(100, notes.noting("on another connection"));
    world.advance(100);
    expect(notes.all.map(([, what]) => what)).toEqual(["the other way", "on another connection"]);
  });

  test("a message on a simulated connection is delayed by the sender's bandwidth, and queues behind earlier messages", () => {
    const { world, notes, from, connection } = connected({
      network: { ...TEN_MS, bytesPerMs: 1_000 },
    });
    connection.forward.send(50_000, notes.noting("first"));
    connection.forward.send(50_000, notes.noting("second"));
    world.advance(1_000);
    expect(notes.all).toEqual([
      [160, "first"],
      [210, "second"],
    ]);
    expect(from.counters.bytesSent).toBe(100_000);
  });

  test("a message on a simulated connection counts towards the receiver's bytesReceived only after it has arrived", () => {
    const { world, from, to, connection } = connected();
    world.network.cut([from], [to]);
    connection.forward.send(100, () => {});
    world.advance(100);
    expect(to.counters.bytesReceived).toBe(0);
    world.network.heal();
    world.advance(1_000);
    expect(to.counters.bytesReceived).toBe(100);
  });
});

describe("the end of a simulated connection", () => {
  test("a simulated connection is reset when the process at the other end crashes", () => {
    const { world, notes, to } = connected();
    world.crash(to);
    world.advance(10_000);
    expect(notes.all).toEqual([[110, "reset"]]);
  });

  test("a simulated connection stays open when the machine at the other end vanishes", () => {
    const { world, notes, to, connection } = connected();
    to.isUp = false;
    world.crash(to);
    connection.forward.send(100, notes.noting("arrived"));
    world.advance(600_000);
    expect(notes.all).toEqual([]);
    expect(connection.isEnded).toBe(false);
  });

  test("a simulated connection's dialler does not notice the remote process's crash if the return path is cut", () => {
    const { world, notes, from, to, connection } = connected();
    world.network.cut([to], [from]);
    world.crash(to);
    world.advance(10_000);
    expect(notes.all).toEqual([]);
    expect(connection.isAnswered).toBe(false);
  });

  test("closing a simulated connection drops the messages in flight", () => {
    const { world, notes, connection } = connected();
    connection.forward.send(100, notes.noting("arrived"));
    connection.end("closed");
    world.advance(10_000);
    expect(notes.all).toEqual([[100, "closed"]]);
  });

  test("a simulated connection reports its end only once, even if end() is called twice", () => {
    const { notes, connection } = connected();
    connection.end("reset");
    connection.end("closed");
    expect(notes.all).toEqual([[100, "reset"]]);
  });

  test("the end of a simulated connection is not reported to a listener that was removed", () => {
    const { notes, connection } = connected();
    const forget = connection.onEnd(notes.noting("told"));
    forget();
    connection.end("closed");
    expect(notes.all).toEqual([[100, "closed"]]);
  });
});
