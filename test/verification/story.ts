// Describes a failed run as a readable timeline (a story): the faults, and the membership events of the peers involved,
// up to the moment at which an invariant broke or an exception was thrown.

import type { PeerInfo } from "../../src/base/core/members/record.js";
import { thrownText } from "../../src/base/core/thrown.js";
import type { HistoryStep } from "../../src/membership/core/table/history.js";
import type { MemberEvent } from "../../src/membership/core/table/member.js";
import type { Concerned } from "../../src/simulator/checkers/violation.js";
import type { FaultKind, StepObserver } from "../../src/simulator/world/observers.js";
import type { SimProcess } from "../../src/simulator/world/processes.js";
import type { SimPeer } from "../../src/simulator/world/sim-peer.js";
import { type RandomRunResult, tryRandom } from "./random-run.js";

/** The maximum number of events in the timeline of a failed simulation. The latest events are kept. */
const MOST_LINES = 40;
/** The maximum number of processes that one line of a failure's timeline names. Further processes are only counted. */
const NAMED = 6;
/**
 * The kinds of event in a member's failure-detection history that are significant enough to appear in the timeline of a
 * failed simulation.
 */
const REPORTED_STEPS: ReadonlySet<HistoryStep["type"]> = new Set([
  "link-broken",
  "indirect-result",
  "declared-failed",
  "out-of-reach",
]);

/** The violation or exception with which the timeline of a failed simulation ends. */
interface Ending extends Concerned {
  readonly atMs: number;
  readonly text: string;
}

/**
 * Returns a readable timeline of the events that led to a simulation's failure. It replays the simulation to collect
 * those events.
 */
export async function storyOf(failed: RandomRunResult): Promise<string[]> {
  if (failed.storeStory !== undefined) return [...failed.storeStory];
  const ending = endingOf(failed);
  if (ending === undefined) return [];
  const { seed, peers, failureDetection, faults, faultsForMs } = failed;
  const narrator = new Narrator(ending);
  await tryRandom({ seed, peers, failureDetection, faults, faultsForMs, observer: narrator });
  return narrator.lines();
}

/**
 * Builds the last entry in the timeline of a failed simulation, from the thrown exception or else the first invariant
 * violation. For an exception the entry names no peer, so the timeline includes the events of all peers.
 */
function endingOf({ thrown, violations: [violation] }: RandomRunResult): Ending | undefined {
  if (thrown !== undefined) {
    return { atMs: thrown.atMs, text: `THROWN: ${thrownText(thrown.error)}` };
  }
  if (violation === undefined) return undefined;
  return { ...violation, text: `BROKEN: ${violation.invariant}: ${violation.message}` };
}

/** Observes a run, and records the events that are relevant to its failure. */
class Narrator implements StepObserver {
  readonly #ending: Ending;
  readonly #told: { readonly atMs: number; readonly text: string }[] = [];

  constructor(ending: Ending) {
    this.#ending = ending;
  }

  lines(): string[] {
    const { atMs, text } = this.#ending;
    const before = this.#told.filter((line) => line.atMs <= atMs);
    const left = before.length - MOST_LINES;
    const told = before.slice(Math.max(0, left));
    return [
      ...(left > 0 ? [`(${left} earlier steps)`] : []),
      ...told.map((line) => `${timeOf(line.atMs)}  ${line.text}`),
      `${timeOf(atMs)}  ${text}`,
    ];
  }

  onFault(kind: FaultKind, processes: readonly SimProcess[]): void {
    const [first] = processes;
    const nowMs = first?.host.trueMs ?? 0;
    const named = processes.slice(0, NAMED).map(({ name }) => name);
    const more = processes.length > NAMED ? ` and ${processes.length - NAMED} more` : "";
    this.#note(nowMs, `${kind}: ${named.join(", ")}${more}`);
  }

  onInfoWritten(peer: SimPeer, { name }: PeerInfo): void {
    if (this.#isAbout(peer.address)) this.#note(peer.host.trueMs, `${peer.name} writes "${name}"`);
  }

  onMemberEvent(peer: SimPeer, event: MemberEvent): void {
    const { address } = event.member;
    if (!this.#isAbout(address) && !this.#isAbout(peer.address)) return;
    const why = "reason" in event ? ` (${event.reason})` : "";
    this.#note(peer.host.trueMs, `${peer.name} is told ${event.type} of ${address}${why}`);
  }

  onHistoryStep(peer: SimPeer, address: string, step: HistoryStep): void {
    const { observer, subject } = this.#ending;
    const isBetween = peer.address === observer && (subject === undefined || address === subject);
    if (!isBetween || !REPORTED_STEPS.has(step.type)) return;
    const what = "result" in step ? `${step.watcher} finds ${step.result}` : reasonOf(step);
    this.#note(peer.host.trueMs, `${peer.name} on ${address}: ${step.type} ${what}`);
  }

  /** Whether the failure involves this peer. If it names no peer, all peers are involved. */
  #isAbout(address: string): boolean {
    const { observer, subject } = this.#ending;
    if (observer === undefined && subject === undefined) return true;
    return address === observer || address === subject;
  }

  #note(atMs: number, text: string): void {
    if (this.#told.at(-1)?.text !== text) this.#told.push({ atMs, text });
  }
}

function reasonOf(step: HistoryStep): string {
  return "reason" in step ? `(${step.reason})` : "";
}

function timeOf(atMs: number): string {
  return `${(atMs / 1_000).toFixed(3).padStart(10)} s`;
}
