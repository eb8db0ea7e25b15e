// Keeps a shard from being served while absent members may still return with a newer copy in their journals. A journal
// is identified by the id of its data directory, because addresses change.
//
// Each member keeps a roster, which is a list of journal ids. Invariant: the roster has every journal that the member
// has seen since all shards were last fully replicated. So any journal with a later write than this member's is either
// in this member's roster, or in the roster saved in one of those journals.

import { assert } from "../../../base/core/assert.js";
import { encodeFields, fieldsIn } from "../../../base/core/json-fields.js";
import type { StoreContext } from "../context/store-context.js";
import { newId } from "../context/store-context.js";
import type { JournalFacts } from "../copy/copy-choice.js";
import { JOURNALS_TABLE } from "../directory/store-directory.js";

/** The default of `recoveryMs`. It is short for a cache and in development, where little is lost by going ahead. */
const DEFAULT_RECOVERY_MS = { long: 120_000, short: 10_000 };
/**
 * The maximum length of each list of journal ids that a member publishes in the registry. One such list has the
 * journals of the absent members that it waits for.
 */
const MAX_ANNOUNCED = 200;

/** The journal state that a member announces in the registry. */
interface Announcement {
  /** The id of the member's journal, or 0 if it has none. */
  readonly id: number;
  /**
   * Whether the announcing member has seen at least two members with journals fail. That matters because the two may
   * have been the holder and the backup of the same shard.
   */
  readonly hasLostTwo: boolean;
  readonly awaited: readonly number[];
  readonly givenUp: readonly number[];
  /**
   * The ids of absent members' journals that this announcement's sender has read from disk. The sender publishes the
   * shard copies from those journals on behalf of the absent members.
   */
  readonly standsFor: readonly number[];
  /** Whether the member's journal works and its appends are fast. */
  readonly isQuick: boolean;
  /** The ids of the awaited journals whose members the announcing member has seen fail. */
  readonly seenFailing: readonly number[];
  /** The addresses of the members to which a leaving last holder has handed all its copies. */
  readonly heirs: readonly unknown[];
}

/**
 * The state of this member's wait for absent members to return with their journals, which may contain newer shard
 * copies.
 */
interface JournalWait {
  endsAtMs: number;
  /**
   * Whether any member, including this one, has started up during the wait. The first such start-up restarts the wait's
   * timeout.
   */
  hasSeenStart: boolean;
}

type Context = Pick<
  StoreContext,
  | "mesh"
  | "registry"
  | "directory"
  | "shardCount"
  | "rules"
  | "isSeeking"
  | "timers"
  | "side"
  | "isCache"
  | "isDev"
>;

/**
 * Decides whether this member may start serving a store's shards, or must first wait for absent members whose journals
 * may contain newer copies.
 */
export class RecoveryGate {
  /**
   * The replacement id that this member picked for its journal, because another member's journal had the same id.
   * Undefined if there was no such conflict.
   */
  drawnId: number | undefined;
  facts: JournalFacts = {
    absent: "none",
    hasLostTwo: false,
    lacksOnlySpare: false,
    isSomeoneStarting: false,
  };
  readonly #roster = new Set<number>();
  /**
   * The ids of the other members' journals, as this member saved them to disk before it restarted. `begin` moves them
   * to `#roster`, the set of known journals, after this member has published its shard copies in the registry.
   */
  #restored: readonly number[] = [];
  readonly #context: Context;
  readonly #onChanged: () => void;
  /** The journal state that each other member has published, by address. */
  readonly #others = new Map<string, Announcement>();
  readonly #failed = new Set<number>();
  /** The journals to remove from the roster at the next update. */
  readonly #superseded = new Set<number>();
  readonly #givenUp = new Set<number>();
  readonly #standsFor = new Set<number>();
  #awaited: ReadonlySet<number> = new Set();
  /**
   * The id of this member's journal, or 0 if it has none. Undefined until this member has listed its copies in the
   * registry.
   */
  #ownId: number | undefined;
  /**
   * True if this member is still waiting for journals whose ids it read from disk, either after a restart or in
   * `standIn`.
   */
  #isStarting = false;
  /** Whether a shard at this member stays closed for an absent journal. */
  #isNeeded = false;
  #isQuick = false;
  #heirs: readonly string[] = [];
  #wait: JournalWait | undefined;
  #announced = "";
  #isDue = false;

  constructor(context: Context, onChanged: () => void) {
    this.#context = context;
    this.#onChanged = onChanged;
    for (const address of context.directory.journals.keys()) this.onAnnouncement(address, 0);
  }

  /** The number of absent members' journals that this or another member is waiting for. */
  get awaitedCount(): number {
    return this.#awaited.size;
  }

  get roster(): number[] {
    return [...this.#restored, ...this.#roster];
  }

  /**
   * Whether the store has other holders, and all of them have a fast journal. If so, every write reaches a disk even
   * without this member's journal.
   */
  get areOthersQuick(): boolean {
    const { directory, mesh } = this.#context;
    const others = [...directory.holders.keys()].filter((each) => each !== mesh.membership.address);
    return others.length > 0 && others.every((address) => this.#others.get(address)?.isQuick);
  }

  get isQuick(): boolean {
    return this.#isQuick;
  }

  setQuick(isQuick: boolean): void {
    this.#isQuick = isQuick;
    this.#isDue = true;
  }

  isAwaited(id: number): boolean {
    return this.#awaited.has(id);
  }

  /** Whether members are waiting for the journal with this id, or have waited for it in vain. */
  isMissed(id: number): boolean {
    return this.#awaited.has(id) || this.#givenUp.has(id);
  }

  /** Whether another running member announces the journal with this id. */
  isAnnounced(id: number): boolean {
    return [...this.#others.values()].some((other) => other.id === id);
  }

  /**
   * Records that this member stands in for an absent member: it has read that member's journal `id`, and published the
   * journal's shard copies in the registry. `roster` lists the other journals that the absent member knew, and this
   * member now waits for those too.
   */
  standIn(id: number, roster: readonly number[]): void {
    this.#standsFor.add(id);
    for (const each of roster) if (each !== this.#ownId) this.#roster.add(each);
    this.#isStarting = true;
    this.#isDue = true;
  }

  /**
   * Announces that this member's journal is loading, so that other members wait for it. The replay may take seconds.
   * During that time, a member without a journal must not start serving the shards with no data.
   */
  announceLoading(id: number, now: number): void {
    const { registry, directory } = this.#context;
    this.#announced = "loading";
    registry.set(
      JOURNALS_TABLE,
      directory.name,
      encodeFields([0, false, [id], [], [], false, []]),
      now,
    );
  }

  restore(roster: readonly number[]): void {
    this.#restored = roster;
  }

  /**
   * Starts this member's part in recovering the store from the members' journals. Call it after this member has
   * published its shard copies in the registry. `id` is the id of this member's journal, or 0 if it has no journal.
   */
  begin(id: number, now: number): void {
    if (this.#restored.length > 0) {
      for (const each of this.#restored) this.#roster.add(each);
      this.#restored = [];
      this.#isStarting = true;
      this.#wait = { endsAtMs: now + this.#recoveryMs, hasSeenStart: true };
    }
    this.#ownId = id;
    this.#isDue = true;
  }

  onAnnouncement(address: string, now: number): void {
    const { directory, mesh } = this.#context;
    if (address === mesh.membership.address) return;
    const text = directory.journals.get(address);
    const { id = 0, heirs = [] } = this.#others.get(address) ?? {};
    const isStart =
      text !== undefined && !this.#others.has(address) && !announcementIn(text).hasLostTwo;
    if (isStart && this.#wait?.hasSeenStart === false)
      this.#wait = { endsAtMs: now + this.#recoveryMs, hasSeenStart: true };
    if (text !== undefined) this.#others.set(address, announcementIn(text));
    else this.#others.delete(address);
    if (text === undefined && heirs.includes(mesh.membership.address)) this.#superseded.add(id);
    else if (text === undefined && id !== 0 && mesh.membership.statusOf(address) !== "left")
      this.#failed.add(id);
    this.#isDue = true;
  }

  /** No holder is left to see all shards replicated, so the last one tells its heirs that they need not wait for it. */
  onHandedOff(heirs: readonly string[], now: number): void {
    this.#heirs = heirs;
    this.#announce([], now);
  }

  /** Called when a shard waits for the absent journals. A member with `hold: false` loads its own only if it hears so. */
  onNeeded(now: number): void {
    if (this.#isNeeded) return;
    this.#isNeeded = true;
    this.#isDue = true;
    this.#context.timers.setIfEarlier("recovery", now);
  }

  /** Called when an operator accepts old copies or forgets a member, which ends the wait for absent journals. */
  onOperatorActed(): void {
    this.#isDue = true;
  }

  /**
   * Called when a shard's claim or one of its copies has changed. Schedules a check of whether all shards are fully
   * replicated again. If they are, this member stops waiting for the journals of absent members, unless `#isStarting`
   * is set.
   */
  onShardsChanged(): void {
    this.#isDue ||= this.#wait !== undefined || this.#givenUp.size + this.#standsFor.size > 0;
  }

  /**
   * Recomputes which absent members' journals must be waited for before shards may open, and publishes this member's
   * journal state in the registry. Returns true if the list of known journals, or this member's journal id, has
   * changed.
   */
  update(now: number): boolean {
    if (!this.#isDue && now < this.#waitEndsAtMs) return false;
    this.#isDue = false;
    const before = { roster: [...this.#roster].join(), facts: JSON.stringify(this.facts) };
    for (const id of this.#superseded) this.#roster.delete(id);
    this.#superseded.clear();
    const hasNewId = this.#replaceDuplicateId();
    const others = [...this.#others.values()];
    const present = this.#updatePresent(others);
    for (const { givenUp } of others) for (const id of givenUp) this.#givenUp.add(id);
    const { directory, side } = this.#context;
    for (const id of [...this.#roster, ...others.flatMap(({ awaited }) => awaited)])
      if (directory.acceptsOldCopies || side.forgottenDirectories.has(id)) this.#givenUp.add(id);
    for (const id of present) this.#onPresent(id);
    const own = this.#updateWait(present, now);
    const all = [...own, ...others.flatMap(({ awaited }) => awaited)];
    this.#awaited = new Set(all.filter((id) => !present.has(id) && !this.#givenUp.has(id)));
    const hasLostTwo = this.#failed.size > 1 || others.some(({ hasLostTwo }) => hasLostTwo);
    const [absent = 0, ...more] = [...this.#awaited, ...this.#givenUp];
    const lacksOnlySpare =
      more.length === 0 &&
      ((this.#isHolder && this.#failed.has(absent)) ||
        others.some(({ seenFailing }) => seenFailing.includes(absent)));
    this.facts = this.#factsNow(hasLostTwo, lacksOnlySpare);
    assert(
      others.every(({ id }) => id === 0 || id === this.#ownId || this.#roster.has(id)),
      "the roster has every journal that is present",
    );
    this.#context.timers.set("recovery", this.#waitEndsAtMs);
    this.#announce(own, now);
    if (JSON.stringify(this.facts) !== before.facts) this.#onChanged();
    return hasNewId || [...this.#roster].join() !== before.roster;
  }

  /**
   * Picks a new id for this member's journal if a member that started later announces the same id, as happens with a
   * cloned data directory. The later process keeps the id, because it may be a restart of the earlier process. Returns
   * true if the id was replaced.
   */
  #replaceDuplicateId(): boolean {
    const { membership } = this.#context.mesh;
    const isLater = (address: string): boolean => {
      const leadMs = membership.generationOf(address) - membership.generation();
      return leadMs === 0 ? address > membership.address : leadMs > 0;
    };
    const isTaken = [...this.#others].some(
      ([address, { id }]) => id !== 0 && id === this.#ownId && isLater(address),
    );
    if (!isTaken) return false;
    this.drawnId = newId(this.#context);
    this.#ownId = this.drawnId;
    return true;
  }

  get #isHolder(): boolean {
    const { directory, mesh } = this.#context;
    return directory.holders.has(mesh.membership.address);
  }

  get #lacksShard(): boolean {
    const { directory, shardCount } = this.#context;
    return Array.from({ length: shardCount }).some((_, shard) => !directory.hasCompleteCopy(shard));
  }

  get #waitEndsAtMs(): number {
    return this.#wait?.endsAtMs ?? Infinity;
  }

  get #recoveryMs(): number {
    return recoveryMsOf(this.#context);
  }

  get #isSomeoneStarting(): boolean {
    const isStarting = ({ awaited, hasLostTwo }: Announcement): boolean =>
      awaited.length > 0 && !hasLostTwo;
    return this.#isStarting || [...this.#others.values()].some(isStarting);
  }

  #factsNow(hasLostTwo: boolean, lacksOnlySpare: boolean): JournalFacts {
    const { side } = this.#context;
    const isSomeoneStarting = this.#isSomeoneStarting;
    const facts = { hasLostTwo, lacksOnlySpare, isSomeoneStarting };
    if (this.#awaited.size > 0) return { ...facts, absent: "awaited" };
    if (this.#givenUp.size === 0) return { ...facts, absent: "none" };
    const areForgotten = this.#givenUp.isSubsetOf(side.forgottenDirectories);
    return { ...facts, absent: areForgotten ? "forgotten" : "overdue" };
  }

  #updatePresent(others: readonly Announcement[]): Set<number> {
    const { directory, shardCount } = this.#context;
    if (this.#standsFor.size > 0 && !this.#isStarting && directory.hasAllCopies(shardCount))
      this.#standsFor.clear();
    const ofOthers = others.flatMap(({ id, standsFor }) => [id, ...standsFor]);
    return new Set([this.#ownId ?? 0, ...this.#standsFor, ...ofOthers]);
  }

  #onPresent(id: number): void {
    if (id !== 0 && id !== this.#ownId) this.#roster.add(id);
    this.#givenUp.delete(id);
    this.#failed.delete(id);
  }

  /**
   * Returns the ids of the absent members' journals that this member still waits for, because they may contain newer
   * shard copies. Also starts, extends or ends the timeout of that wait.
   */
  #updateWait(present: ReadonlySet<number>, now: number): number[] {
    const absent = [...this.#roster.difference(present)];
    if (this.#wait !== undefined && now >= this.#wait.endsAtMs) {
      // The wait for absent members' journals has timed out. Extend it if this member has not found its cluster yet,
      // because it cannot know which of those members have returned. Otherwise stop waiting for them.
      if (this.#context.isSeeking()) this.#wait.endsAtMs = now + this.#recoveryMs + 1_000;
      else for (const id of absent) this.#givenUp.add(id);
    }
    const awaited = absent.filter((id) => !this.#givenUp.has(id));
    this.#isStarting &&= awaited.length > 0;
    this.#isNeeded &&= absent.length > 0;
    const { side, directory, shardCount } = this.#context;
    // A side that has stopped may still list all copies, while the absent members write on.
    const mayPrune = !this.#isStarting && side.goesOn && absent.length + this.#givenUp.size > 0;
    if (mayPrune && directory.hasAllCopies(shardCount)) {
      for (const id of absent) this.#roster.delete(id);
      this.#failed.clear();
      this.#givenUp.clear();
      awaited.length = 0;
    }
    if (awaited.length === 0) this.#wait = undefined;
    else this.#wait ??= { endsAtMs: now + this.#recoveryMs, hasSeenStart: false };
    return awaited;
  }

  /**
   * Publishes this member's journal state in the registry if it has changed. The state includes the absent journals
   * that this member waits for, but only after a restart, after `standIn`, after two members have failed, or while a
   * shard has no copy or waits. Otherwise even a newcomer finds each shard's latest writes at the running members.
   */
  #announce(awaited: readonly number[], now: number): void {
    const { registry, directory } = this.#context;
    if (this.#ownId === undefined) return;
    const hasLostTwo = this.#failed.size > 1;
    const isTold =
      awaited.length > 0 && (this.#isStarting || this.#isNeeded || hasLostTwo || this.#lacksShard);
    const told = isTold ? awaited : [];
    const givenUp = [...this.#givenUp].filter((id) => this.#roster.has(id));
    const lists = [told, givenUp, [...this.#standsFor]].map((ids) => ids.slice(0, MAX_ANNOUNCED));
    const asked = [...this.#others.values()].flatMap((other) => [
      ...other.awaited,
      ...other.givenUp,
    ]);
    const seenFailing = [...this.#failed]
      .filter((id) => asked.includes(id) && this.#isHolder)
      .slice(0, MAX_ANNOUNCED);
    const fields: unknown[] = [this.#ownId, hasLostTwo, ...lists, this.#isQuick, seenFailing];
    if (this.#heirs.length > 0) fields.push(this.#heirs);
    const text =
      this.#ownId === 0 && lists.flat().length + seenFailing.length === 0
        ? ""
        : JSON.stringify(fields);
    if (text === this.#announced) return;
    this.#announced = text;
    if (text === "") registry.delete(JOURNALS_TABLE, directory.name, now);
    else registry.set(JOURNALS_TABLE, directory.name, encodeFields(fields), now);
  }
}

export function recoveryMsOf({
  rules,
  isCache,
  isDev,
}: Pick<StoreContext, "rules" | "isCache" | "isDev">): number {
  return rules.recoveryMs ?? DEFAULT_RECOVERY_MS[isCache() || isDev ? "short" : "long"];
}

function announcementIn(text: string): Announcement {
  const [id, hasLostTwo, awaited, givenUp, standsFor, isQuick, seenFailing, heirs] = fieldsIn(text);
  const idsIn = (list: unknown): number[] =>
    Array.isArray(list) ? list.filter((each) => Number.isSafeInteger(each) && each > 0) : [];
  return {
    id: idsIn([id])[0] ?? 0,
    hasLostTwo: hasLostTwo === true,
    awaited: idsIn(awaited),
    givenUp: idsIn(givenUp),
    standsFor: idsIn(standsFor),
    isQuick: isQuick === true,
    seenFailing: idsIn(seenFailing),
    heirs: Array.isArray(heirs) ? heirs : [],
  };
}
