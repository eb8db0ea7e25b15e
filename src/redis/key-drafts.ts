// Converts between what the store has for a key and the cell on which commands run.

import { GossipError } from "../base/core/errors.js";
import { printable } from "../base/printable-text.js";
import type { Answer } from "../store/core/model/store-frames.js";
import { clockAt, MAX_TTL_MS, MAX_VALUE_BYTES } from "../store/core/model/store-frames.js";
import type { Draft, Rewrite } from "../store/store-drafts.js";
import type { Environment } from "../transport/host/environment.js";
import { Cell, type Expiry } from "./core/cell.js";
import { LIMITS } from "./core/limits.js";
import type { Figures } from "./figures.js";
import { type Content, decodeContent, encodeContent } from "./stored-format.js";

/**
 * The limits of the cache of large decoded collections. Comparing a text with the cached text is far cheaper than
 * parsing it. Commands change a cached collection in place, so a changed draft must evict it before the next draft is
 * opened.
 */
const DECODED = { leastBytes: 8_192, totalBytes: 2 * MAX_VALUE_BYTES };
/**
 * A rewrite keeps the key's expiry if it would move by less than both of these. The holder lets the oldest of
 * competing updates win, but only among writes that keep the expiry. Without this tolerance, an agent that renews a busy
 * key's lifetime with every write could starve the other agents.
 */
const SAME_EXPIRY = { withinMs: 25, shareOfLifetime: 0.01 };

export type Found = Pick<Answer, "value" | "version" | "expiresAtMs">;
export const ABSENT: Found = { value: undefined, version: 0, expiresAtMs: 0 };

export interface KeyDraft extends Draft {
  readonly cell: Cell;
  readonly version: number;
  /** The full key, if the stored key is truncated. */
  wholeKey: string | undefined;
}

export class KeyDrafts {
  readonly #environment: Environment;
  readonly #figures: Figures;
  readonly #decoded = new Map<string, { readonly text: string; readonly content: Content }>();
  #decodedBytes = 0;

  constructor(environment: Environment, figures: Figures) {
    this.#environment = environment;
    this.#figures = figures;
  }

  cellOf(stored: string, { value, expiresAtMs }: Found, now: number): Cell {
    const { random } = this.#environment;
    const nowMs = Math.round(this.#environment.wallClockMs());
    const content = value === undefined ? undefined : this.#decode(stored, value);
    let expiry: Expiry | undefined;
    if (content?.expiresAt !== undefined)
      expiry = { atMs: BigInt(content.expiresAt), isAbsolute: true };
    else if (expiresAtMs !== 0)
      expiry = { atMs: BigInt(Math.round(nowMs + expiresAtMs - clockAt(now))), isAbsolute: false };
    return new Cell(content?.value, expiry, nowMs, random);
  }

  open(stored: string, found: Found, now: number): KeyDraft {
    return new OpenDraft(this, stored, this.cellOf(stored, found, now), found.version);
  }

  /** @throws GossipError INVALID_VALUE if the value is too large. */
  encode(stored: string, content: Content): string {
    const text = encodeContent(content);
    if (text.length > 1 + MAX_VALUE_BYTES) throw new GossipError("INVALID_VALUE", "too large");
    if (text.length > LIMITS.largeCollectionBytes && typeof content.value !== "string") {
      const message = `the ${content.value.type} "${printable(stored)}" has passed 100 KiB, and each write carries all of it: bound it or split it, because writes are refused at 1 MiB`;
      this.#figures.warnOnce(message, "a large collection");
    }
    this.#remember(stored, text, content);
    return text;
  }

  forget(stored: string): void {
    this.#decodedBytes -= this.#decoded.get(stored)?.text.length ?? 0;
    this.#decoded.delete(stored);
  }

  #decode(stored: string, text: string): Content {
    const known = text.length < DECODED.leastBytes ? undefined : this.#decoded.get(stored);
    if (known?.text === text) return known.content;
    const content = decodeContent(text);
    this.#remember(stored, text, content);
    return content;
  }

  #remember(stored: string, text: string, content: Content): void {
    if (text.length < DECODED.leastBytes || typeof content.value === "string") return;
    this.forget(stored);
    this.#decodedBytes += text.length;
    this.#decoded.set(stored, { text, content });
    for (const oldest of this.#decoded.keys()) {
      if (this.#decodedBytes <= DECODED.totalBytes) break;
      this.forget(oldest);
    }
  }
}

class OpenDraft implements KeyDraft {
  readonly cell: Cell;
  readonly version: number;
  /** The commands of a batch share one decoded value, so the length of its text does not limit the batch. */
  readonly characters = 0;
  wholeKey: string | undefined;
  readonly #drafts: KeyDrafts;
  readonly #stored: string;
  readonly #oldExpiry: Expiry | undefined;

  constructor(drafts: KeyDrafts, stored: string, cell: Cell, version: number) {
    this.cell = cell;
    this.version = version;
    this.#drafts = drafts;
    this.#stored = stored;
    this.#oldExpiry = cell.expiry;
  }

  get isChanged(): boolean {
    return this.cell.changes > 0;
  }

  toRewrite(): Rewrite {
    const { value, expiry, nowMs } = this.cell;
    this.#drafts.forget(this.#stored);
    if (value === undefined) return { value, ttlMs: undefined };
    const leftMs = expiry === undefined ? 0 : Number(expiry.atMs - nowMs);
    const isNamed = expiry !== undefined && (expiry.isAbsolute || leftMs > MAX_TTL_MS);
    const expiresAt = isNamed ? String(expiry.atMs) : undefined;
    const text = this.#drafts.encode(this.#stored, { value, expiresAt, key: this.wholeKey });
    const isKept = this.version !== 0 && isSameExpiry(this.#oldExpiry, expiry, leftMs);
    return { value: text, ttlMs: isKept ? undefined : Math.min(leftMs, MAX_TTL_MS) };
  }
}

function isSameExpiry(old: Expiry | undefined, next: Expiry | undefined, leftMs: number): boolean {
  if (old === next) return true;
  if (old?.isAbsolute !== false || next?.isAbsolute !== false) return false;
  const shiftMs = Math.abs(Number(next.atMs - old.atMs));
  return shiftMs < Math.min(SAME_EXPIRY.withinMs, SAME_EXPIRY.shareOfLifetime * leftMs);
}
