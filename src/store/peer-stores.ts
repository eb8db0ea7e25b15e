// The life cycle of a peer's stores: opens them for the application, and hands them over when the peer leaves.

import { shownStoreName } from "../base/core/store-names.js";
import { knownOptions } from "../base/input/call-options.js";
import { optionText } from "../base/input/wrong-input.js";
import { warnOnce } from "../base/logger.js";
import type { StandardSchema } from "../base/values/standard-schema.js";
import type { ValueOptions } from "../base/values/value-options.js";
import type {
  Feature,
  FeatureFacts,
  LeaveSteps,
  MemberWarning,
  SuccessorTerms,
} from "../mesh/feature.js";
import { groupText } from "../shards/shard-faults.js";
import { checkFunction } from "../shards/shard-groups.js";
import { storeCodec } from "./codec/store-codec.js";
import { awaitSuccessor, type SuccessorWait } from "./last-holder.js";
import { Store } from "./store.js";
import { copiesWithKeys } from "./store-leave.js";
import type { StoreMember } from "./store-member.js";
import { invalidOption, rulesIn, STORE_OPTIONS, settingsOf } from "./store-options.js";
import { StoreService } from "./store-service.js";
import { SHARD_COUNT, type StoreTable } from "./store-table.js";
import type { StoreOptions } from "./store-types.js";
import { StoreValues } from "./store-values.js";
import type { MemberContext, StoresContext } from "./stores-context.js";

export class PeerStores implements Feature {
  readonly table: StoreTable;
  readonly members: Map<string, StoreMember>;
  readonly #context: MemberContext;
  #successorWait: SuccessorWait | undefined;

  readonly leave: LeaveSteps = {
    handOver: (onDone) => this.#forAll((member) => this.#handOver(member), onDone),
    flush: (onDone) => {
      this.table.isClosed = true;
      this.#forAll((member) => member.flush([...this.members.values()]), onDone);
    },
  };

  /** Calls `build` at another member's first frame, or at once if the disk may have journals that others wait for. */
  static expect(
    { mesh, storeFolder }: Pick<StoresContext, "mesh" | "storeFolder">,
    build: () => PeerStores,
  ): void {
    mesh.expect(storeCodec, build);
    if (storeFolder !== undefined) build();
  }

  constructor(context: StoresContext) {
    this.table = new StoreService(context).table;
    this.members = this.table.members;
    this.#context = this.table.context;
  }

  /** Whether this peer keeps a copy of any shard. */
  get hasShare(): boolean {
    return this.members.values().some(({ core }) => core.copies.all.size > 0);
  }

  get isAwaitingSuccessor(): boolean {
    return (this.#successorWait?.waiting.size ?? 0) > 0;
  }

  /** Why stores have closed shards that wait for members or for an operator. */
  get outages(): string[] {
    return this.table.used.flatMap(({ outage }) => outage ?? []);
  }

  get warnings(): string[] {
    return this.table.used.flatMap(({ warnings }) => warnings);
  }

  *advice(): Generator<MemberWarning> {
    for (const { name, core, directory } of this.members.values()) {
      if (!core.holder?.budget.refusals) continue;
      yield {
        problem: `the store "${name}" has refused writes for lack of room`,
        remedy: roomRemedy(directory.holders.size),
        // A store that is still full has its own finding.
        isHarmless: true,
      };
    }
  }

  describe(): FeatureFacts {
    const { address, hasBacking } = this.#context;
    const { holder = [], caller = [] } = Object.groupBy(this.members.values(), ({ role }) => role);
    return {
      calledStores: caller.map(({ name }) => shownStoreName(name)),
      heldStores: holder.map(({ name, core, rules, directory: { holders } }) => ({
        name: shownStoreName(name),
        hasKeys: (core.holder?.keyCount ?? 0) > 0,
        hasOtherHolder: holders.size > Number(holders.has(address)),
        hasBacking: hasBacking(name),
        isEvicting: rules.whenFull === "evict",
      })),
    };
  }

  /** Waits in each store of which this peer is the last holder. After this call, a leave also waits for successors. */
  async awaitSuccessor({ over, extraMs, keepsDisk }: SuccessorTerms): Promise<number> {
    if (this.#areSavedAtStop && keepsDisk()) return 0;
    const { environment } = this.#context;
    const beganAtMs = environment.now();
    const wait: SuccessorWait = { over, waiting: new Set() };
    this.#successorWait = wait;
    const endedAtMs = await Promise.all(
      this.table.used.map((member) => awaitSuccessor(member, this.#context, wait, extraMs)),
    );
    return environment.now() - Math.max(beganAtMs, ...endedAtMs);
  }

  /** Whether a graceful stop saves all stores to a data directory. */
  get #areSavedAtStop(): boolean {
    const hasFault = this.table.used.some(({ journal }) => journal?.fault !== undefined);
    return this.#context.storeFolder !== undefined && !hasFault;
  }

  onSeedOutcome(): void {
    for (const { waits } of this.members.values()) waits.checkSoon();
  }

  /** This peer may become a store's last holder at any time during its shutdown. */
  saveEarly(): void {
    for (const member of this.members.values()) member.saveLastCopies();
  }

  /** Opens a store. The simulator passes a smaller `shardCount`, which makes its runs cheaper. */
  open<Schema extends StandardSchema | undefined, Value>(
    name: string,
    given: StoreOptions<Schema, Value>,
    shardCount = SHARD_COUNT,
  ): Store<Schema, Value> {
    const { shards, logger } = this.#context;
    const subject = groupText(shards.groupOf("store", name));
    const options = knownOptions("store", given ?? {}, STORE_OPTIONS);
    const { hold = true, onError } = options;
    const values = new StoreValues(subject, options as ValueOptions<Schema, unknown>, logger);
    const earlier = this.members.get(name);
    const settings = settingsOf(options, earlier?.role === "heir" ? undefined : earlier?.rules);
    if (typeof hold !== "boolean")
      throw invalidOption(`hold must be true or false, not ${optionText(hold)}`);
    if (onError !== undefined) checkFunction("onError", onError);
    const isHolding = hold && !this.#context.isOneOff;
    if (options.journal === true && isHolding && this.#context.storeFolder === undefined) {
      const fault = `${subject} has no journal, because its peer has no dataDir`;
      // Outside production only warn, because the same code may run on a laptop or in a test without a data directory.
      if (this.#context.isServiceEnding())
        throw invalidOption(`${fault}: set GOSSIP_DATA_DIR, or remove journal`);
      warnOnce(logger, fault);
    }
    if (earlier?.role === "caller" && isHolding && options.hold === undefined)
      throw invalidOption(
        `${subject} was opened with hold: false: pass that wherever this process opens the store, or hold: true to become a holder`,
      );
    const member = earlier ?? this.table.add(name, shardCount);
    if (onError !== undefined) member.faults.setListener(onError);
    member.open(settings, isHolding);
    return new Store(member, values, options);
  }

  /**
   * Returns a store handle for the admin service, or undefined if no member holds the store. Writes through the handle
   * use the default TTL that the holders announce. Unlike `open`, this does not change this member's role in the store
   * or its options.
   */
  visit(name: string): Store | undefined {
    const [rules] = this.table.directoryOf(name).holders.values();
    const isHeld = rules !== undefined || this.members.get(name)?.role === "holder";
    const member = isHeld ? this.table.heirOf(name) : undefined;
    if (member === undefined) return undefined;
    const values = new StoreValues(member.subject, {}, member.logger);
    return new Store(member, values, { ttlMs: rulesIn(rules ?? "").ttlMs || undefined });
  }

  stop(): void {
    this.table.isClosed = true;
    for (const member of this.members.values()) member.stop();
    this.members.clear();
    this.table.moves.stop();
    this.#context.guard.stores.clear();
  }

  async #handOver(member: StoreMember): Promise<void> {
    await member.handOver();
    // Check again, because the other holders may have begun to shut down since `awaitSuccessor` returned.
    if (this.#successorWait && copiesWithKeys(member).length > 0)
      await awaitSuccessor(member, this.#context, this.#successorWait);
  }

  #forAll(step: (member: StoreMember) => Promise<void>, onDone: () => void): void {
    if (this.members.size === 0) onDone();
    else void Promise.all(Array.from(this.members.values(), step)).then(onDone);
  }
}

/**
 * Returns advice for a full store. It suggests adding holders only if the store already has more than three. With up to
 * three holders, a store has only the capacity of a single holder, and a fourth holder adds little.
 */
export function roomRemedy(holders: number): string {
  const remedy = "raise maxBytes or the holders' memory, or give keys a shorter lifetime";
  return holders > 3 ? `${remedy}, or add holders` : remedy;
}
