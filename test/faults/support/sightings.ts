// Records the membership events that agents report, and summarizes them as text. For each action of a test, the summary
// lists which events followed, about which member, at how many agents, and after how long.

import { type Event, EventType } from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";

const WORDS: Readonly<Record<EventType, string>> = {
  [EventType.UNSPECIFIED]: "unknown",
  [EventType.JOINED]: "joined",
  [EventType.UPDATED]: "updated",
  [EventType.SUSPECTED]: "suspected",
  [EventType.CLEARED]: "cleared",
  [EventType.REFUTED]: "refuted",
  [EventType.FAILED]: "failed",
  [EventType.LEFT]: "left",
  [EventType.DROPPED]: "events missing",
  [EventType.WARNED]: "warned",
};

/** A membership event that the agent `by` reported about the member `of`. */
interface Sighting {
  readonly type: EventType;
  readonly by: string;
  readonly of: string;
  readonly atMs: number;
}

/** One action of the test, with the events that were seen between it and the next action. */
interface Chapter {
  readonly title: string;
  readonly atMs: number;
  readonly sightings: Sighting[];
  readonly notes: string[];
}

/** Records that the agent `by` removed the member `of` from its member list. */
export interface Removal {
  readonly by: string;
  readonly of: string;
}

/**
 * The membership events that the agents reported during one test. They are grouped into chapters, one for each action
 * of the test, such as injecting or healing a fault.
 */
export class Sightings {
  readonly #chapters: Chapter[] = [];

  /**
   * Marks the start of a test action, such as injecting a fault. Later events are listed under `title`, and timed from
   * this moment.
   */
  begin(title: string): void {
    this.#chapters.push({ title, atMs: performance.now(), sightings: [], notes: [] });
  }

  /** Records an event that the agent `by` reported. */
  add(by: string, event: Event): void {
    const of = event.member?.info?.name || event.member?.address || "?";
    const sighting = { type: event.type, by, of, atMs: performance.now() };
    this.#chapters.at(-1)?.sightings.push(sighting);
  }

  /** Returns the time since the latest call of `begin`. */
  elapsedMs(): number {
    return performance.now() - (this.#chapters.at(-1)?.atMs ?? 0);
  }

  /** Adds a line to the report of the current test action, with the time since the latest call of `begin`. */
  note(text: string): void {
    const chapter = this.#chapters.at(-1);
    chapter?.notes.push(`  ${text}: ${seconds(performance.now() - chapter.atMs)} s`);
  }

  /**
   * Returns all removals of members, except removals during the cluster's start. Those are ignored because a busy
   * machine may starve a starting agent of CPU.
   */
  removals(): Removal[] {
    return this.#chapters
      .slice(1)
      .flatMap(({ sightings }) => sightings)
      .filter(({ type }) => type === EventType.FAILED || type === EventType.LEFT)
      .map(({ by, of }) => ({ by, of }));
  }

  /** Returns the agents that reported an event of `type` about the member `of` since the latest call of `begin`. */
  seenBy(type: EventType, of: string): string[] {
    const sightings = this.#chapters.at(-1)?.sightings ?? [];
    const seen = sightings.filter((sighting) => sighting.type === type && sighting.of === of);
    return [...new Set(seen.map(({ by }) => by))].sort();
  }

  /**
   * Returns lines of text that list each test action and the events that followed it. Omits metadata updates, and the
   * events during the cluster's start.
   */
  story(): string[] {
    return this.#chapters.slice(1).flatMap(({ title, atMs, sightings, notes }) => [
      `${title}:`,
      ...linesOf(
        sightings.filter(({ type }) => type !== EventType.UPDATED),
        atMs,
      ),
      ...notes,
    ]);
  }
}

function linesOf(sightings: readonly Sighting[], sinceMs: number): string[] {
  if (sightings.length === 0) return ["  nothing seen"];
  const groups = new Map<string, Sighting[]>();
  for (const sighting of sightings) {
    const key = `${sighting.of} ${WORDS[sighting.type]}`;
    groups.set(key, [...(groups.get(key) ?? []), sighting]);
  }
  return Array.from(groups, ([what, group]) => {
    const watchers = new Set(group.map(({ by }) => by));
    const times = group.map(({ atMs }) => atMs - sinceMs);
    const often = group.length > watchers.size ? `, ${group.length} times` : "";
    return `  ${what} at ${nameThem(watchers)}${often}: ${span(times)}`;
  });
}

function nameThem(watchers: ReadonlySet<string>): string {
  return watchers.size <= 2 ? [...watchers].sort().join(", ") : `${watchers.size}`;
}

function span(timesMs: readonly number[]): string {
  const first = seconds(Math.min(...timesMs));
  const last = seconds(Math.max(...timesMs));
  return first === last ? `${first} s` : `${first} … ${last} s`;
}

function seconds(ms: number): string {
  return (ms / 1_000).toFixed(2);
}
