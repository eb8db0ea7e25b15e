// Runs a command on its key in the store. In general that is an update: a read, and a write if the version is unchanged.
// Reads, overwrites, deletes and small increments need only one call.
//
// Invariant: every change of a key, also of its lifetime alone, changes its version. So `touch` is never used.

import { GossipError } from "../base/core/errors.js";
import { thrownText } from "../base/core/thrown.js";
import type { Operation } from "../store/core/model/operation.js";
import type { EncodedStore } from "../store/encoded-store.js";
import type { Environment } from "../transport/host/environment.js";
import type { Part } from "./core/key-commands.js";
import { DELETE } from "./core/lifetimes.js";
import { caught, ErrorReply, Failure, type Reply } from "./core/replies.js";
import { tooLarge } from "./core/value-size.js";
import type { Figures } from "./figures.js";
import { ABSENT, type Found, type KeyDraft, KeyDrafts } from "./key-drafts.js";
import { bytesOf, isCut, storedKey } from "./stored-format.js";

/**
 * The largest increment that is sent straight to the holder. The holder adds in floating point, and such small amounts
 * cannot take a counter out of the range of exact integers.
 */
const MAX_DIRECT_INCREMENT = 1_000n;

/** A key as WATCH has seen it. */
export interface Watch {
  readonly stored: string;
  /** Undefined until the read has succeeded. */
  version: number | undefined;
  /** Whether a command at this agent has changed the key. The version does not reveal a create followed by a delete. */
  isChanged: boolean;
}

export class Keyspace {
  readonly #store: EncodedStore;
  readonly #drafts: KeyDrafts;
  readonly #watches = new Map<string, readonly Watch[]>();

  constructor(store: EncodedStore, environment: Environment, figures: Figures) {
    this.#store = store;
    this.#drafts = new KeyDrafts(environment, figures);
  }

  /**
   * Runs a part atomically, after this agent's earlier parts for the same key. It never rejects. With `watch`, the part
   * runs only if the key is unchanged, and the result is otherwise null.
   */
  run(part: Part, watch?: Watch): Promise<Reply> {
    const stored = storedKey(part.database, part.key);
    try {
      const isDirect = !this.#store.isUpdating(stored) && !this.#watches.has(stored) && !watch;
      const reply = isDirect ? this.#runDirectly(stored, part) : undefined;
      return (reply ?? this.#update(stored, part, watch)).catch(replyOfError);
    } catch (error) {
      return Promise.resolve(replyOfError(error));
    }
  }

  /** Begins to watch a key. The promise resolves when its version is known. */
  watch(stored: string): { readonly watch: Watch; readonly read: Promise<unknown> } {
    const watch: Watch = { stored, version: undefined, isChanged: false };
    this.#watches.set(stored, [...(this.#watches.get(stored) ?? []), watch]);
    const read = this.#store.call("get", stored, ({ version }) => {
      watch.version = version;
    });
    return { watch, read };
  }

  unwatch(watch: Watch): void {
    const others = this.#watches.get(watch.stored)?.filter((each) => each !== watch) ?? [];
    if (others.length > 0) this.#watches.set(watch.stored, others);
    else this.#watches.delete(watch.stored);
  }

  #runDirectly(stored: string, { key, command, args }: Part): Promise<Reply> | undefined {
    const store = this.#store;
    if (command.isRead) {
      return store.call("get", stored, (found, now) =>
        command.run(this.#drafts.cellOf(stored, found, now), args),
      );
    }
    if (command === DELETE)
      return store.call("delete", stored, ({ outcome }) => Number(outcome === "done"));
    if (!command.overwrites?.(args)) return undefined;
    const draft = this.#drafts.open(stored, ABSENT, 0);
    if (isCut(stored)) draft.wholeKey = key;
    const reply = command.run(draft.cell, args);
    const { value, ttlMs } = draft.toRewrite();
    return store.call("set", stored, () => reply, value, ttlMs);
  }

  #update(stored: string, { key, command, args }: Part, watch?: Watch): Promise<Reply> {
    const watches = this.#watches.get(stored);
    const amount = watches === undefined && !isCut(stored) ? command.adds?.(args) : undefined;
    const isSmall =
      amount !== undefined && amount <= MAX_DIRECT_INCREMENT && -amount <= MAX_DIRECT_INCREMENT;
    let hasChanged = false;
    const apply = (draft: KeyDraft): Reply => {
      const { cell, version } = draft;
      const before = cell.changes;
      hasChanged = false;
      if (watch && (watch.isChanged || watch.version !== version || before > 0)) return null;
      if (isCut(stored)) draft.wholeKey = key;
      const reply = caught(() => command.run(cell, args));
      hasChanged = cell.changes > before;
      return reply;
    };
    const increment = isSmall ? Number(amount) : undefined;
    const reply = this.#store.update(stored, {
      open: this.#open,
      apply,
      mayUseCache: true,
      increment,
    });
    if (watches === undefined) return reply;
    return reply.finally(() => {
      for (const each of watches) each.isChanged ||= hasChanged;
    });
  }

  readonly #open = (found: Found, now: number, { key }: Operation): KeyDraft =>
    this.#drafts.open(key, found, now);
}

/** Converts whatever a command or the store has thrown. */
export function replyOfError(error: unknown): ErrorReply {
  if (error instanceof ErrorReply) return error;
  const code = error instanceof GossipError ? error.code : undefined;
  const text = bytesOf(thrownText(error));
  if (code === "INVALID_VALUE") return tooLarge();
  if (code === "STORE_FULL")
    return new Failure(`OOM command not allowed when used memory > 'maxmemory': ${text}`);
  return new Failure(`ERR the command failed, and may have taken effect: ${text}`);
}
