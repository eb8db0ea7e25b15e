// Plays a script on the store's pure cores: once to its end, and once with a crash after each step.

import { describe, expect, test } from "vitest";
import { StoreNet } from "./net.js";

/** A shard at rest, with a counter at 1. The members keep the names of their first roles. */
class Stage {
  net = new StoreNet(3);
  client = this.net.caller;
  holder = this.net.holder;
  backup = this.net.backup;
  spare = this.net.spare;
  calls = [];

  constructor() {
    increment(this);
    while (this.net.deliver());
  }

  get kindsUnderWay() {
    return this.net.ways.flatMap(({ frames }) => frames.map(({ kind }) => kind));
  }

  play(steps) {
    for (const step of steps) {
      if (typeof step === "string") this.#deliver(step);
      else step(this);
      this.net.update();
    }
  }

  /** Each call has counted once and in its order, and every copy has the sum. */
  expectRecovery(message) {
    const { net, calls } = this;
    net.settle();
    increment(this);
    net.settle();
    const counts = calls.map((_, index) => index + 1);
    expect(answersOf(this), message).toEqual(counts);
    const length = Math.min(2, net.holdersOn(0).length);
    const copies = net.members.filter(({ copy }) => copy).map(counterAt);
    expect(copies, message).toEqual(Array(length).fill(calls.length));
  }

  #deliver(step) {
    const [from, to, kind] = step.split(/ -> |: /);
    const way = this.net.ways.findLast((each) => each.from === this[from] && each.to === this[to]);
    expect(way.frames[0]?.kind, `${step}, among ${this.kindsUnderWay}`).toBe(kind);
    this.net.deliver((_, each) => each === way);
  }
}

function numberIn(item) {
  return item?.value && Number(item.value.slice(1));
}

function answersOf({ calls }) {
  return calls.map(({ result }) => numberIn(result));
}

function counterAt({ copy }) {
  return numberIn(copy?.records.get("counter"));
}

/** The members that send a frame in the script, without the client. */
function holdersIn(steps) {
  const sends = (name) => steps.some((step) => typeof step === "string" && step.startsWith(name));
  return ["holder", "backup", "spare"].filter(sends);
}

/** The step in which the client makes a call. */
export function increment({ client, calls }) {
  calls.push(client.call("increment", "counter", { value: 1 }));
}

/** A step that checks the counter in the copies of these members. */
export function copiesAre(counters) {
  return (stage) => {
    for (const [name, counter] of Object.entries(counters))
      expect(counterAt(stage[name]), name).toBe(counter);
  };
}

/** A step that checks that the client's latest call has no answer, not even on the way. */
export function clientWaits({ net, client, calls }) {
  expect(net.ways.filter(({ to }) => to === client).flatMap(({ frames }) => frames)).toEqual([]);
  expect(calls.at(-1).result).toBeUndefined();
}

/** A step is a function, or the arrival of a link's next frame, such as "holder -> backup: writes". */
export function scenario(name, steps, victims = holdersIn(steps)) {
  describe(name, () => {
    test("sends these frames and no others", () => {
      const stage = new Stage();
      stage.play(steps);
      expect(stage.kindsUnderWay).toEqual([]);
      stage.expectRecovery("without a crash");
    });

    test.each(victims)("survives a crash of the %s after each step", (victim) => {
      for (let count = 1; count <= steps.length; count += 1) {
        const stage = new Stage();
        stage.play(steps.slice(0, count));
        stage.net.crash(stage[victim]);
        stage.expectRecovery(`a crash after step ${count}`);
      }
    });
  });
}
