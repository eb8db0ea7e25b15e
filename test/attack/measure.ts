// Measures the effect of one attack on a fresh cluster. The attacked agent, the other honest peers and the attacker run
// in three separate processes, and this process observes them from outside.

import { setTimeout as sleep } from "node:timers/promises";
import { type Child, fork } from "../support/child.js";
import type { AgentReport, AgentRequest, AttackCost, AttackOrder, PeerView } from "./messages.js";

/** How long each part of a measurement takes. */
export interface Durations {
  readonly attackMs: number;
  /** The delay between the end of the attack and the final memory measurement. */
  readonly restMs: number;
}

/** The cost of one attack to the attacker, and its effect on the honest peers. */
export interface Measured {
  readonly name: string;
  readonly cost: AttackCost;
  /** False if a process of honest peers has exited. */
  readonly isAlive: boolean;
  /** The attacked agent's peak resident memory, minus its resident memory before the attack. */
  readonly peakBytes: number;
  readonly laterBytes: number;
  readonly restingBytes: number;
  readonly delayMs: number;
  /** The attacked agent's CPU use, as a fraction of one core. */
  readonly cpuShare: number;
  /**
   * The fraction of samples, over all pairs of honest peers, in which the latest probe between the pair was not late.
   */
  readonly timelyShare: number;
  /**
   * The fraction of samples, over all pairs of honest peers, in which one peer was missing from the other's member
   * list.
   */
  readonly missingShare: number;
  /**
   * The time from the start of a new peer until that peer and the attacked agent list each other. Undefined if they do
   * not within `AGREE_WITHIN_MS`.
   */
  readonly newcomerMs: number | undefined;
}

type Seen = Extract<AgentReport, { type: "seen" }>;
type Started = Extract<AgentReport, { type: "started" }>;

const FRIENDS = 4;
const SAMPLE_INTERVAL_MS = 250;
/**
 * How long to wait for an agent's report. If a blocked agent misses this timeout, the sample counts all of that agent's
 * probes as late.
 */
const ANSWERS_WITHIN_MS = 2_000;
const AGREE_WITHIN_MS = 30_000;

/** A child process that runs honest peers. */
export class Agents {
  readonly #child: Child;
  readonly started: Started;

  private constructor(child: Child, started: Started) {
    this.#child = child;
    this.started = started;
  }

  static async start(program: string, count: number, seed?: string): Promise<Agents> {
    const args = [String(count), ...(seed === undefined ? [] : [seed])];
    const child = fork(program, args, { execArgv: ["--expose-gc"] });
    const started = (await child.messages.next()) as Started;
    return new Agents(child, started);
  }

  get hasEnded(): boolean {
    return this.#child.hasEnded;
  }

  /**
   * Requests a report from the process. Resolves with undefined if the process has exited or does not reply in time.
   */
  async look(request: AgentRequest = "look"): Promise<Seen | undefined> {
    if (this.hasEnded) return undefined;
    // Use a listener rather than `ask`, so that a late reply that arrived before this request is ignored. A late reply
    // that arrives during this request is still accepted.
    let stop = () => {};
    const answer = new Promise<Seen>((resolve) => {
      stop = this.#child.messages.each((seen) => resolve(seen as Seen));
    });
    this.#child.send(request);
    return Promise.race([answer, sleep(ANSWERS_WITHIN_MS, undefined)]).finally(stop);
  }

  kill(): void {
    this.#child.kill("SIGKILL");
  }
}

/**
 * Runs the attack `name` against agents started from `program`, and measures its effect. Calls `onRest` when the attack
 * has ended and the agents are idle, so that the caller can start measuring the next attack.
 */
export async function measure(
  name: string,
  program: string,
  durations: Durations,
  onRest: () => void,
): Promise<Measured> {
  const attacked = await Agents.start(program, 1);
  const [address = ""] = attacked.started.addresses;
  const friends = await Agents.start(program, FRIENDS, address);
  const attacker = fork<AttackCost>(new URL("attacker.ts", import.meta.url));
  let newcomer: Agents | undefined;
  try {
    const honest = [...attacked.started.addresses, ...friends.started.addresses];
    await agreed([attacked, friends], honest);
    const before = await attacked.look("settle");
    await friends.look("settle");
    const watch = new MembershipSamples(honest);
    const target = {
      port: portOf(address),
      adminPort: portOf(attacked.started.admin),
      honest,
    };
    const order: AttackOrder = { name, target, durationMs: durations.attackMs };
    const over = attacker.ask(order);
    const begunAtMs = performance.now();
    const joining = sleep(durations.attackMs / 3).then(async () => {
      newcomer = await Agents.start(program, 1, address);
      const startedAtMs = performance.now();
      const joined = await joins(newcomer, attacked, address);
      return joined ? performance.now() - startedAtMs : undefined;
    });
    let isUnderWay = true;
    const cost = over.finally(() => {
      isUnderWay = false;
    });
    let last: Seen | undefined;
    while (isUnderWay) {
      const [seen, others] = await Promise.all([attacked.look(), friends.look()]);
      watch.note(seen, others);
      last = seen ?? last;
      await sleep(SAMPLE_INTERVAL_MS);
    }
    const tookMs = performance.now() - begunAtMs;
    const paid = await cost;
    const newcomerMs = await joining;
    newcomer?.kill();
    onRest();
    await sleep(durations.restMs);
    const later = await attacked.look("settle");
    const restingBytes = before?.residentBytes ?? 0;
    return {
      name,
      cost: paid,
      isAlive: !attacked.hasEnded && !friends.hasEnded,
      peakBytes: watch.peakBytes - restingBytes,
      laterBytes: (later?.residentBytes ?? 0) - restingBytes,
      restingBytes,
      delayMs: last?.delayMs ?? Number.POSITIVE_INFINITY,
      cpuShare: ((last?.cpuMs ?? 0) - (before?.cpuMs ?? 0)) / tookMs,
      timelyShare: watch.timelyShare,
      missingShare: watch.missingShare,
      newcomerMs,
    };
  } finally {
    attacker.kill("SIGKILL");
    for (const agents of [attacked, friends, newcomer]) agents?.kill();
  }
}

/**
 * Accumulates samples, taken during the attack, of whether the honest peers list each other and answer each other's
 * probes in time.
 */
class MembershipSamples {
  readonly #honest: readonly string[];
  #pairs = 0;
  #missing = 0;
  #late = 0;
  peakBytes = 0;

  constructor(honest: readonly string[]) {
    this.#honest = honest;
  }

  get missingShare(): number {
    return this.#missing / Math.max(1, this.#pairs);
  }

  get timelyShare(): number {
    return 1 - this.#late / Math.max(1, this.#pairs);
  }

  note(...seen: readonly (Seen | undefined)[]): void {
    this.peakBytes = Math.max(this.peakBytes, seen[0]?.residentBytes ?? 0);
    const views = seen.flatMap((each) => each?.peers ?? []);
    for (const address of this.#honest) {
      const view = views.find((each) => each.address === address);
      this.#noteView(address, view);
    }
  }

  #noteView(address: string, view: PeerView | undefined): void {
    const others = this.#honest.filter((other) => other !== address);
    this.#pairs += others.length;
    if (view === undefined) this.#late += others.length;
    else {
      this.#missing += others.filter((other) => !view.listed.includes(other)).length;
      this.#late += others.filter((other) => view.late.includes(other)).length;
    }
  }
}

async function agreed(agents: readonly Agents[], honest: readonly string[]): Promise<void> {
  const endsAtMs = performance.now() + AGREE_WITHIN_MS;
  while (performance.now() < endsAtMs) {
    const seen = await Promise.all(agents.map((each) => each.look()));
    const views = seen.flatMap((each) => each?.peers ?? []);
    if (views.length === honest.length && views.every(({ listed }) => lists(listed, honest)))
      return;
    await sleep(SAMPLE_INTERVAL_MS);
  }
  throw new Error("the honest peers did not find each other before any attack");
}

function lists(listed: readonly string[], honest: readonly string[]): boolean {
  return honest.every((address) => listed.includes(address));
}

/** Resolves with true if the new peer and the attacked agent list each other before the timeout. */
async function joins(newcomer: Agents, attacked: Agents, address: string): Promise<boolean> {
  const [own = ""] = newcomer.started.addresses;
  const endsAtMs = performance.now() + AGREE_WITHIN_MS;
  while (performance.now() < endsAtMs && !attacked.hasEnded) {
    const theirs = await newcomer.look();
    if (theirs?.peers[0]?.listed.includes(address) === true && (await isListed(attacked, own))) {
      return true;
    }
    await sleep(SAMPLE_INTERVAL_MS / 5);
  }
  return false;
}

async function isListed(attacked: Agents, address: string): Promise<boolean> {
  return (await attacked.look())?.peers[0]?.listed.includes(address) === true;
}

function portOf(address: string): number {
  return Number(address.slice(address.lastIndexOf(":") + 1));
}
