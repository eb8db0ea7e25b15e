// Tests that requests to one member and to many members (`peer.ask`) run at most once, and report why they failed.

import type { HandlerOptions } from "../../src/requests/handlers.js";
import type { AskOptions } from "../../src/requests/requests.js";
import type { SimPeer } from "../../src/simulator/index.js";
import { type Stage, scenario } from "./support/stage.js";

const NAME = "work";
const TO_SERVER = { where: "name=peer-1" };

/**
 * Registers a handler that answers after `workMs`. Returns a list that collects the signal of each request that the
 * handler runs.
 */
function serve(
  { sim }: Stage,
  { peer }: SimPeer,
  workMs: number,
  options: HandlerOptions = {},
): AbortSignal[] {
  const ran: AbortSignal[] = [];
  peer.handle(NAME, options, async (_task, { signal }) => {
    ran.push(signal);
    await new Promise<void>((resolve) => sim.after(workMs, resolve));
  });
  return ran;
}

/**
 * Sends a request to many members with `peer.ask`, `times` times. Returns an object that counts the replies by outcome
 * as they arrive.
 */
function ask({ peer }: SimPeer, options: AskOptions, times = 1): Record<string, number> {
  const counts: Record<string, number> = {};
  const count = (what: string): void => {
    counts[what] = (counts[what] ?? 0) + 1;
  };
  const read = async (): Promise<void> => {
    for await (const reply of peer.ask(NAME, new Uint8Array(1), options)) {
      count(reply.type === "answered" ? reply.type : reply.reason);
    }
  };
  for (let time = 0; time < times; time += 1) read().catch(() => count("given up"));
  return counts;
}

/** Declares a test with three linked peers. The first peer sends the requests, and the second handles them. */
function trio(
  name: string,
  play: (stage: Stage, asker: SimPeer, server: SimPeer) => Promise<void>,
): void {
  scenario(name, { peers: 3, isChecked: false }, (stage) => {
    stage.pass(1_000);
    return play(stage, stage.sim.peer(0), stage.sim.peer(1));
  });
}

trio(
  "a request fails with member-failed when its target member restarts, and does not run again in the new process",
  async (stage, asker, server) => {
    serve(stage, server, 5_000);
    const replies = ask(asker, TO_SERVER);
    await stage.sim.runForAsync(100);
    stage.sim.restart(server);
    const ranAgain = serve(stage, server, 1);
    await stage.sim.runForAsync(2_000);
    stage.equal(
      "replies and handler runs",
      [replies, ranAgain.length],
      [{ "member-failed": 1 }, 0],
    );
  },
);

trio(
  "a request handler refuses requests beyond its concurrency and queue limits, and answers the accepted requests before its member leaves",
  async (stage, asker, server) => {
    const ran = serve(stage, server, 100, { concurrency: 2, maxWaiting: 3 });
    const replies = ask(asker, {}, 6);
    await stage.sim.runForAsync(150);
    stage.equal("runs", ran.length, 4);
    stage.sim.leave(server);
    await stage.sim.runForAsync(500);
    stage.equal("replies", replies, {
      "no-handler": 12,
      refused: 1,
      answered: 5,
    });
  },
);

scenario(
  "`peer.ask` to 30 members takes about two frames per member",
  { peers: 30, isChecked: false },
  async (stage) => {
    const { sim } = stage;
    stage.pass(500);
    for (const peer of sim.peers) serve(stage, peer, 2);
    const frames = () =>
      sim.peers.reduce((sum, { peer }) => sum + peer.stats().framesOut.messages, 0);
    // Wait until all members know, through the registry, which members have a handler for this request.
    await sim.runForAsync(1_000);
    const before = frames();
    const replies = ask(sim.peer(0), {});
    await sim.runForAsync(50);
    stage.equal("replies", replies, { answered: 30 });
    stage.atMost("frames per peer", (frames() - before) / 30, 2.2);
  },
);
