// The agents that the primary has heard from lately, and the signals to them.
//
// Invariant: the primary forgets an agent's waiters, its calls, or that it follows the log, only together with its token.

import type { AtomicView } from "../../../store/core/atomic/atomic-view.js";
import { SIGNAL } from "../batch-format.js";
import { detached, packOne } from "../packing.js";
import { CallChain } from "./call-chain.js";
import type { Waiter } from "./waiter.js";
import type { Waiters } from "./waiters.js";

/** An agent with waiters or subscribers sends a batch at least three times in this time. */
export const SILENT_AGENT_MS = 15_000;

interface Agent {
  readonly token: string;
  readonly chain: CallChain;
  heardAtMs: number;
  isFollowing: boolean;
}

export class Agents {
  readonly #id: string;
  readonly #view: AtomicView;
  readonly #waiters: Waiters;
  readonly #byAddress = new Map<string, Agent>();
  /** The agents that must be told that they were forgotten. */
  readonly #forgotten = new Set<string>();
  #count = 0;
  #checkedAtMs = 0;

  /** `id` must differ between primaries. */
  constructor(id: string, view: AtomicView, waiters: Waiters) {
    this.#id = id;
    this.#view = view;
    this.#waiters = waiters;
  }

  tokenOf(address: string): string {
    return this.#byAddress.get(address)?.token ?? "";
  }

  /** Returns the agent's earlier calls. A call without a `startId` belongs to no chain. */
  onHeard(address: string, startId: string, nowMs: number): CallChain {
    const known = this.#byAddress.get(address);
    if (known && startId !== "" && startId !== known.chain.startId) this.#forget(address);
    const agent = this.#byAddress.get(address) ?? this.#add(address, startId);
    agent.heardAtMs = nowMs;
    return startId === "" ? new CallChain("") : agent.chain;
  }

  setFollowing(address: string, isFollowing: boolean): void {
    (this.#byAddress.get(address) as Agent).isFollowing = isFollowing;
  }

  /**
   * Forgets the agents that are silent, and those that have not retried a woken client in time, which delays other
   * agents' clients.
   */
  update(nowMs: number): void {
    if (this.#waiters.dueAtMs <= nowMs)
      for (const address of this.#waiters.lateAgents(nowMs)) this.#forget(address);
    if (Math.abs(nowMs - this.#checkedAtMs) < 1_000) return;
    this.#checkedAtMs = nowMs;
    for (const [address, { heardAtMs }] of this.#byAddress)
      if (nowMs - heardAtMs > SILENT_AGENT_MS) this.#forget(address);
  }

  forgetAll(): void {
    for (const address of this.#byAddress.keys()) this.#forget(address);
  }

  signalFollowers(text: string): void {
    for (const [address, { isFollowing }] of this.#byAddress)
      if (isFollowing) this.#view.signal(address, text);
  }

  /** Signals the woken waiters to their agents, and tells the forgotten agents to report again. */
  wake(woken: readonly Waiter[]): void {
    if (woken.length + this.#forgotten.size === 0) return;
    const signals = new Map<string, string>();
    for (const { agent, ticket } of woken)
      signals.set(agent, (signals.get(agent) ?? SIGNAL.wake) + packOne(ticket));
    for (const address of this.#forgotten) signals.set(address, SIGNAL.follow);
    this.#forgotten.clear();
    for (const [address, text] of signals) this.#view.signal(address, text);
  }

  #add(address: string, startId: string): Agent {
    const token = `${this.#id} ${++this.#count}`;
    const chain = new CallChain(detached(startId));
    const agent = { token, chain, heardAtMs: 0, isFollowing: false };
    this.#byAddress.set(address, agent);
    return agent;
  }

  #forget(address: string): void {
    this.#byAddress.delete(address);
    this.#waiters.removeAllOf(address);
    this.#forgotten.add(address);
  }
}
