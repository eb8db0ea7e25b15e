// The story of the demo: an agent joins, one changes its info, one publishes, one asks all, one sets a flag,
// one crashes and comes back, one leaves. A step is complete only when every running agent confirms it.

import { setTimeout as sleep } from "node:timers/promises";
import { GossipError } from "gossip/internal/peer.js";
import { ask } from "../common/admin-client.js";
import { CommandFailed } from "../common/command-failed.js";
import { formatDuration } from "../output/output.js";
import type { DemoAgent, DemoMember } from "./demo-agent.js";
import { type DemoCast, NAMES, type Name } from "./demo-cluster.js";
import {
  askEveryone,
  publishRelease,
  QUESTION,
  readFlag,
  receives,
  setFlag,
  TOPIC,
} from "./demo-messages.js";
import type { DemoEvent, Tell } from "./demo-output.js";

/** A step takes at most a second on an idle machine. The first timeout ends the demo. */
const STEP_TIMEOUT_MS = 20_000;

type Step = Extract<DemoEvent, { type: "step" }>["step"];

/** The agents, output and pace of the story. */
export interface Stage {
  readonly cast: DemoCast;
  readonly tell: Tell;
  /** The pause between two steps, for viewers. */
  readonly pauseMs: number;
  /** Aborts when the user ends the demo. */
  readonly quit: AbortSignal;
}

/** Plays one round. Later rounds reuse the agents that are still running. */
export async function playRound(stage: Stage, round: number): Promise<void> {
  const { cast, tell } = stage;
  const scene = (text: string): void => tell({ type: "scene", text });

  scene(joinText(round));
  await join(stage, round);

  await pause(stage);
  const release = String(round + 1);
  const bob = cast.get("bob");
  await greet(bob);
  scene(`bob changes his info: release=${release}.`);
  await reach(stage, { step: "update", round, text: "everyone has heard of it" }, async () => {
    await setRelease(bob, release);
    return () => othersSay(cast, "bob", (bob) => bob.metadata["release"] === release);
  });

  await pause(stage);
  scene(`bob publishes release ${release} on the topic "${TOPIC}".`);
  await publish(stage, round, release);

  await pause(stage);
  scene(`alice asks everyone "${QUESTION}".`);
  await question(stage, round);

  await pause(stage);
  scene(`dave sets the flag checkout=${release} in the map "flags".`);
  await reach(stage, { step: "flag", round, text: "all five read the flag" }, async () => {
    await setFlag(flagsFor(cast.get("dave")), release);
    const values = await Promise.all(cast.agents.map((agent) => readFlag(flagsFor(agent))));
    return () => values.every((value) => value === release);
  });

  await pause(stage);
  scene("carol is killed without warning (kill -9).");
  const noticed = "the other four have noticed that carol is dead";
  await reach(stage, { step: "crash", round, text: noticed }, async () => {
    cast.get("carol").kill();
    return () => othersSay(cast, "carol", ({ status }) => status === "failed");
  });

  await pause(stage);
  scene("carol starts again at the same address.");
  await reach(stage, { step: "return", round, text: "carol is back on every list" }, async () => {
    await cast.start("carol", round + 1);
    return () => NAMES.every((name) => othersSay(cast, name, isLive));
  });

  await pause(stage);
  scene("erin is told to leave.");
  const farewell = "those who stay know that she left, and did not crash";
  await reach(stage, { step: "leave", round, text: farewell }, async () => {
    await cast.get("erin").leave();
    return () => othersSay(cast, "erin", ({ status }) => status === "left");
  });
}

/** Waits long enough for viewers to see a step. */
export async function pause({ pauseMs, quit }: Stage): Promise<void> {
  await sleep(pauseMs, undefined, { signal: quit });
}

function joinText(round: number): string {
  return round === 1
    ? "bob, carol, dave and erin start; all that they know is alice's address."
    : "erin starts again, and joins.";
}

async function join(stage: Stage, round: number): Promise<void> {
  const { cast } = stage;
  const joining: readonly Name[] = round === 1 ? NAMES.slice(1) : ["erin"];
  await reach(stage, { step: "join", round, text: "everyone lists all five" }, async () => {
    await Promise.all(joining.map((name) => cast.start(name, round)));
    return () => NAMES.every((name) => othersSay(cast, name, isLive));
  });
}

async function publish(stage: Stage, round: number, release: string): Promise<void> {
  const { cast } = stage;
  await reach(stage, { step: "message", round, text: "all five have the message" }, async () => {
    const id = await publishRelease(flagsFor(cast.get("bob")), release);
    const received = await Promise.all(cast.agents.map((agent) => receives(flagsFor(agent), id)));
    return () => received.every(Boolean);
  });
}

async function question(stage: Stage, round: number): Promise<void> {
  const { cast } = stage;
  await Promise.all(cast.agents.map((agent) => agent.startAnswering()));
  const text = "all five have answered with their names";
  await reach(stage, { step: "question", round, text }, async () => {
    const answers = await askEveryone(flagsFor(cast.get("alice")));
    return () => cast.agents.every(({ address, name }) => answers.get(address) === name);
  });
}

function flagsFor({ admin }: DemoAgent) {
  return { admin, timeout: STEP_TIMEOUT_MS };
}

/** Warms up the admin service, so that its slow first request is not timed as part of the update. */
async function greet(agent: DemoAgent): Promise<void> {
  await ask(flagsFor(agent), (client, options) => client.getInfo({}, options));
}

async function setRelease(agent: DemoAgent, release: string): Promise<void> {
  const value = { kind: { case: "text" as const, value: release } };
  const change = { metadata: { release: value } };
  await ask(flagsFor(agent), (client, options) => client.setInfo(change, options));
}

function isLive({ status }: DemoMember): boolean {
  return status === "live";
}

/** Whether `isTrue` holds for the named member at every other running agent. */
function othersSay(cast: DemoCast, name: Name, isTrue: (member: DemoMember) => boolean): boolean {
  const subject = cast.get(name);
  const others = cast.agents.filter((agent) => agent !== subject && agent.isRunning);
  return others.every(({ members }) => {
    const member = members.get(subject.address);
    return member !== undefined && isTrue(member);
  });
}

/** Runs `act`, waits until the condition that it returns holds, and reports the elapsed time. */
async function reach(
  { cast, tell, quit }: Stage,
  step: { readonly step: Step; readonly round: number; readonly text: string },
  act: () => Promise<() => boolean>,
): Promise<void> {
  const startMs = performance.now();
  const isTrue = await act();
  await cameTrue(cast, isTrue, step.text, quit);
  tell({ type: "step", ...step, afterMs: performance.now() - startMs, agents: cast.agents });
}

/** Resolves once the condition holds; rejects on timeout. */
function cameTrue(
  cast: DemoCast,
  isTrue: () => boolean,
  text: string,
  quit: AbortSignal,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const end = (settle: () => void): void => {
      clearTimeout(timer);
      stopListening();
      quit.removeEventListener("abort", onQuit);
      settle();
    };
    const onQuit = (): void => end(() => reject(quit.reason));
    const timer = setTimeout(() => end(() => reject(late(text))), STEP_TIMEOUT_MS);
    const check = (): void => {
      if (!cast.get(NAMES[0]).isRunning) end(() => reject(hostGone()));
      else if (isTrue()) end(resolve);
    };
    const stopListening = cast.onChange(check);
    quit.addEventListener("abort", onQuit);
    check();
  });
}

function late(text: string): GossipError {
  const message = `it did not happen within ${formatDuration(STEP_TIMEOUT_MS)} that ${text}: on a busy machine, run the demo again`;
  return new GossipError("CALL_TIMEOUT", message);
}

/** The demo needs its first agent, which is the seed and serves the dashboard. */
function hostGone(): CommandFailed {
  return new CommandFailed(`${NAMES[0]} has ended in the middle of the demo: run it again`);
}
