// Requests and questions run once, report why they failed, and respect their limits.

import type { Limits } from "../../src/base/core/limits.js";
import type { HandlerOptions } from "../../src/requests/handlers.js";
import type { AskOptions } from "../../src/requests/requests.js";
import type { SimPeer } from "../../src/simulator/index.js";
import { type Stage, scenario } from "./support/stage.js";

const NAME = "work";
const TO_SERVER = { where: "name=peer-1" };

/** Makes a peer answer after `workMs`. Returns the signal of each request that it ran. */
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

/** Asks `times` times, and counts the replies by kind as they arrive. */
function ask({ peer }: SimPeer, options: AskOptions, times = 1, bytes = 1): Record<string, number> {
  const counts: Record<string, number> = {};
  const count = (what: string): void => {
    counts[what] = (counts[what] ?? 0) + 1;
  };
  const read = async (): Promise<void> => {
    for await (const reply of peer.ask(NAME, new Uint8Array(bytes), options)) {
      count(reply.type === "answered" ? reply.type : reply.reason);
    }
  };
  for (let time = 0; time < times; time += 1) read().catch(() => count("given up"));
  return counts;
}

/** Three linked peers. The limits apply to one of them. */
function trio(
  name: string,
  play: (stage: Stage, asker: SimPeer, server: SimPeer) => Promise<void>,
  [limited, limits]: readonly [number, Partial<Limits>] = [0, {}],
): void {
  const optionsOf = (index: number) => (index === limited ? { limits } : undefined);
  scenario(name, { peers: 3, optionsOf, isChecked: false }, (stage) => {
    stage.pass(1_000);
    return play(stage, stage.sim.peer(0), stage.sim.peer(1));
  });
}

function bounded(limited: number, limits: Partial<Limits>, wanted: Record<string, number>): void {
  const play = async (stage: Stage, asker: SimPeer, server: SimPeer): Promise<void> => {
    serve(stage, server, 50);
    for (const round of ["first", "second"]) {
      const replies = ask(asker, TO_SERVER, 6, 1_025);
      await stage.sim.runForAsync(1_000);
      stage.equal(`replies of the ${round} round`, replies, wanted);
    }
  };
  trio(`peer ${limited} enforces ${JSON.stringify(limits)} on six requests`, play, [
    limited,
    limits,
  ]);
}

/** Enough peers that questions are relayed. All of them answer. */
function crowd(
  name: string,
  limits: Partial<Limits>,
  play: (stage: Stage, ran: AbortSignal[][]) => Promise<void>,
): void {
  const optionsOf = (index: number) => (index === 0 ? undefined : { limits });
  scenario(name, { peers: 30, optionsOf, isChecked: false }, (stage) => {
    stage.pass(500);
    return play(
      stage,
      stage.sim.peers.map((peer) => serve(stage, peer, 2)),
    );
  });
}

function relaying(limits: Partial<Limits>): void {
  crowd(`relays enforce ${JSON.stringify(limits)} on questions`, limits, async (stage) => {
    const { sim } = stage;
    ask(sim.peer(0), { timeoutMs: 20 }, 4);
    for (let ms = 0; ms < 8; ms += 1) {
      await sim.runForAsync(1);
      const held = sim.peers.map(({ peer }) => peer.stats().queues.relayedRequests.length);
      stage.atMost("questions relayed by one peer", Math.max(...held), 2);
    }
  });
}

trio(
  "a reply that is lost with its link arrives without a second run",
  async (stage, asker, server) => {
    const { sim } = stage;
    const ran = serve(stage, server, 50);
    const replies = ask(asker, TO_SERVER);
    await sim.runForAsync(20);
    sim.cut([server], [asker]);
    await sim.runForAsync(100);
    sim.resetConnections(asker);
    sim.heal();
    await sim.runForAsync(2_000);
    stage.equal("replies and handler runs", [replies, ran.length], [{ answered: 1 }, 1]);
  },
);

trio("a request fails as member-failed when its member restarts", async (stage, asker, server) => {
  serve(stage, server, 5_000);
  const replies = ask(asker, TO_SERVER);
  await stage.sim.runForAsync(100);
  stage.sim.restart(server);
  const ranAgain = serve(stage, server, 1);
  await stage.sim.runForAsync(2_000);
  stage.equal("replies and handler runs", [replies, ranAgain.length], [{ "member-failed": 1 }, 0]);
});

trio(
  "a handler refuses requests beyond its limit, and answers the rest before its member leaves",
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

bounded(0, { maxRequests: 4 }, { answered: 4, "not-sent": 2 });

bounded(1, { maxRequests: 4 }, { answered: 4, refused: 2 });

bounded(1, { maxRequestsPerMember: 4 }, { answered: 4, refused: 2 });

bounded(1, { maxPayloadBytes: 1_024 }, { refused: 6 });

relaying({ maxRequests: 2 });

relaying({ maxRequestsPerMember: 2 });

crowd("a question reaches 30 members with about two frames each", {}, async (stage) => {
  const { sim } = stage;
  const frames = () =>
    sim.peers.reduce((sum, { peer }) => sum + peer.stats().framesOut.messages, 0);
  // The registry first spreads the names of the handlers.
  await sim.runForAsync(1_000);
  const before = frames();
  const replies = ask(sim.peer(0), {});
  await sim.runForAsync(50);
  stage.equal("replies", replies, { answered: 30 });
  stage.atMost("frames per peer", (frames() - before) / 30, 2.2);
});
