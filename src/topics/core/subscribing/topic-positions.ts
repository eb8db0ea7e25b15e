// A subscriber's position in each log that it reads. Serialized, the positions are the cursor from which a later
// subscriber resumes.

import { hashText } from "../../../base/core/members/fingerprint.js";
import type { LogId } from "../model/topic-frames.js";
import type { Selector } from "../model/topic-patterns.js";

/** A position in a log. */
export interface Position {
  readonly log: LogId;
  /**
   * The sequence number of the next message to read. Passing a position with `next: 0` to `moveTo` removes the stored
   * position.
   */
  readonly next: number;
}

/**
 * The maximum number of publishers for which a subscriber remembers its position. For a pattern subscription, each pair
 * of publisher and topic counts separately. The least recently active publishers are evicted.
 */
export const MAX_POSITIONS = 262_144;
/** How many generations of one publisher are remembered. The oldest is dropped first. */
const MAX_GENERATIONS = 4;
const MAX_CURSOR_LENGTH = 2 ** 27;
/**
 * Matches one comma-separated part of a cursor. The position in each publisher's log is written as
 * `[TOPIC/][!]ORIGIN@GENERATION~NEXT`, where `!` marks a log without retention. One further part, `#HASH@SINCE~0`,
 * identifies the subscription. It has the form of a position.
 */
const CURSOR_PART = /^(?:([^,@~/]+)\/)?(!?)([^,@~/]+)@([0-9a-z]{1,11})~([0-9a-z]{1,11})$/u;

/** The positions of one subscription, by publisher, ordered from least to most recently advanced. */
export class TopicPositions<Kept extends Position = Position> {
  readonly selector: Selector;
  /**
   * The start time of the original subscription, in milliseconds since 2024. Subscriptions that resume from its cursors
   * inherit the value. It is 0 if the original subscription also read earlier, retained messages.
   */
  sinceWallMs = 0;
  /** Each publisher's positions, sorted by ascending generation. */
  readonly #generations = new Map<string, readonly Kept[]>();

  constructor(selector: Selector) {
    this.selector = selector;
  }

  /**
   * Parses a cursor. Returns `malformed` if the text is not a cursor, and `foreign` if it belongs to another topic or
   * pattern.
   */
  static parse(cursor: string, selector: Selector): TopicPositions | "malformed" | "foreign" {
    if (cursor.length > MAX_CURSOR_LENGTH) return "malformed";
    const positions = new TopicPositions(selector);
    for (const part of cursor === "" ? [] : cursor.split(",")) {
      const [, escaped, mark, origin, generationText = "", next = ""] =
        CURSOR_PART.exec(part) ?? [];
      if (origin === undefined) return "malformed";
      const generation = Number.parseInt(generationText, 36);
      if (origin.startsWith("#")) {
        if (origin !== tagOf(selector)) return "foreign";
        positions.sinceWallMs = generation;
        continue;
      }
      if ((escaped !== undefined) !== selector.isPattern) return "foreign";
      const log = {
        topic: escaped === undefined ? selector.name : unescaped(escaped),
        origin,
        generation,
      };
      positions.moveTo({
        log: mark === "" ? log : { ...log, isDirect: true },
        next: Number.parseInt(next, 36),
      });
    }
    return positions;
  }

  get size(): number {
    return this.#generations.size;
  }

  /** Serializes the positions as a cursor. */
  toString(): string {
    return this.#text(undefined);
  }

  /**
   * Splits the cursor text around the sequence number of `log`, and returns the text before and the text after that
   * number. If the cursor has no position for `log`, returns the whole text as a single element.
   */
  textAround(log: LogId): string[] {
    return this.#text(this.of(log)).split("~~");
  }

  #text(open: Position | undefined): string {
    const parts = this.all().map((position) => {
      const { log, next } = position;
      const topic = this.selector.isPattern ? `${escapedName(log.topic)}/` : "";
      const number = position === open ? "~" : next.toString(36);
      return `${topic}${sourceOf(log)}@${log.generation.toString(36)}~${number}`;
    });
    parts.push(`${tagOf(this.selector)}@${this.sinceWallMs.toString(36)}~0`);
    return parts.join(",");
  }

  copy(): TopicPositions<Kept> {
    const copy = new TopicPositions<Kept>(this.selector);
    copy.sinceWallMs = this.sinceWallMs;
    for (const [key, generations] of this.#generations) copy.#generations.set(key, generations);
    return copy;
  }

  all(): Kept[] {
    return [...this.#generations.values()].flat();
  }

  /**
   * Returns the subscription's position in each remembered generation of a publisher's message log, oldest generation
   * first.
   */
  generationsOf(log: LogId): readonly Kept[] {
    return this.#generations.get(this.keyOf(log)) ?? [];
  }

  of(log: LogId): Kept | undefined {
    return this.generationsOf(log).find((each) => each.log.generation === log.generation);
  }

  /**
   * Returns the map key for a publisher's message log. The key omits the publisher's generation, so it stays the same
   * when the publisher restarts.
   */
  keyOf(log: LogId): string {
    return this.selector.isPattern ? `${sourceOf(log)} ${log.topic}` : sourceOf(log);
  }

  moveTo(position: Kept): void {
    const key = this.keyOf(position.log);
    const { generation } = position.log;
    const all =
      this.#generations.get(key)?.filter(({ log }) => log.generation !== generation) ?? [];
    const kept = position.next === 0 ? all : all.concat([position]);
    if (kept.length > 1) kept.sort((a, b) => a.log.generation - b.log.generation);
    if (kept.length > MAX_GENERATIONS) kept.shift();
    this.#generations.delete(key);
    if (kept.length > 0) this.#generations.set(key, kept);
    if (this.#generations.size <= MAX_POSITIONS) return;
    // Evict many entries at once, because a Map is slow to find its first key after deletions.
    for (const idle of [...this.#generations.keys()].slice(0, MAX_POSITIONS / 16))
      this.#generations.delete(idle);
  }
}

function sourceOf({ origin, isDirect }: LogId): string {
  return isDirect === true ? `!${origin}` : origin;
}

function tagOf({ name, isPattern }: Selector): string {
  return `#${(hashText(name, isPattern ? 1 : 2) >>> 0).toString(36)}`;
}

/** Escapes a topic name so that it contains only ASCII, and none of the cursor's separators. */
function escapedName(topic: string): string {
  return topic.replace(
    /[^\w.:-]/g,
    (unit) => `%${unit.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}

function unescaped(text: string): string {
  return text.replace(/%([0-9a-f]{4})/gu, (_, code: string) =>
    String.fromCharCode(Number.parseInt(code, 16)),
  );
}
