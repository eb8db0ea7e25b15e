// The stores of one peer: hands frames and changes of the registry to each, and reports their figures.

import { knownOptions } from "../base/call-options.js";
import type { StandardSchema } from "../base/values/standard-schema.js";
import type { ValueOptions } from "../base/values/value-options.js";
import type { ReadyLink } from "../membership/core/links/link-details.js";
import type { Service, ServiceFacts, ServiceFrames } from "../mesh/core/service.js";
import type { Feature, LeaveSteps } from "../mesh/feature.js";
import { STORES_QUESTION } from "../requests/core/message.js";
import { CANDIDATES_TABLE, CLAIMS_TABLE, readClaimKey } from "../shards/core/shard-entries.js";
import { groupText } from "../shards/shard-faults.js";
import { checkFunction } from "../shards/shard-groups.js";
import { COPIES_TABLE, HOLDERS_TABLE, StoreDirectory } from "./core/store-directory.js";
import type { StoreFrame } from "./core/store-frames.js";
import type { StoreOptions } from "./store.js";
import { Store } from "./store.js";
import { storeCodec } from "./store-codec.js";
import type { MemberContext, StoreShare, StoresContext } from "./store-member.js";
import { StoreMember } from "./store-member.js";
import { invalidOption, settingsOf } from "./store-options.js";
import { StoreValues } from "./store-values.js";

/** Each shard costs claims and frames in every move, so more would slow failovers and deploys. */
const SHARD_COUNT = 64;
const OPTIONS = [
  "schema",
  "codec",
  "ttlMs",
  "maxBytes",
  "whenFull",
  "hold",
  "timeoutMs",
  "onError",
];

/** One store, as {@link Peer.storeStats} gives it. */
export interface StoreStats {
  /** Its name. */
  readonly name: string;
  /** The addresses of the members that hold it, sorted. */
  readonly holders: readonly string[];
  /** The number of its shards. */
  readonly shards: number;
  /** The shards that are open nowhere, so that calls to them wait. */
  readonly closedShards: number;
  /** The shards that are not open with a whole backup. While there are any, a crash may lose keys. */
  readonly shardsWithoutBackup: number;
  /** This member's part; undefined if it has not opened the store. */
  readonly own: StoreShare | undefined;
}

/** The stores that this peer has opened. */
export class PeerStores implements Feature, Service<StoreFrame> {
  readonly members = new Map<string, StoreMember>();
  readonly #context: MemberContext;

  readonly frames: ServiceFrames<StoreFrame> = {
    store: (link, frame, now) => this.members.get(frame.name)?.core.onFrame(link, frame, now),
  };

  readonly facts: ServiceFacts = {
    "link-ready": ({ link }) => this.#onLinkChanged(link),
    "link-room": ({ link }) => this.#onLinkChanged(link),
    "link-over": ({ link }) => this.#onLinkChanged(link),
    // Too few members may be left to write without a backup.
    "member-dead": () => {
      for (const { core } of this.members.values()) core.holder?.onMemberChanged();
    },
    "clock-stepped": () => {
      for (const { core } of this.members.values()) core.onClockStepped();
    },
  };

  readonly leave: LeaveSteps = {
    handOver: (onDone) => this.#forAll((member) => member.handOver(), onDone),
    flush: (onDone) => this.#forAll((member) => member.flush(), onDone),
  };

  constructor(context: StoresContext) {
    this.#context = { ...context, service: this };
    context.mesh.add(this, storeCodec);
  }

  /** Problems that need an operator. */
  get warnings(): string[] {
    return [...this.members.values()].flatMap(({ warning }) => warning ?? []);
  }

  /** The simulator passes a smaller `shardCount`, which makes its runs cheaper. */
  open<Schema extends StandardSchema | undefined, Value>(
    name: string,
    given: StoreOptions<Schema, Value>,
    shardCount = SHARD_COUNT,
  ): Store<Schema, Value> {
    const { shards, logger } = this.#context;
    const subject = groupText(shards.groupOf("store", name));
    const options = knownOptions("store", given ?? {}, OPTIONS, logger);
    const { hold = true, onError } = options;
    const values = new StoreValues(subject, options as ValueOptions<Schema, unknown>, logger);
    const earlier = this.members.get(name);
    const settings = settingsOf(options, earlier?.rules);
    if (typeof hold !== "boolean") throw invalidOption("hold must be true or false");
    if (onError !== undefined) checkFunction("onError", onError);
    if (this.members.size === 0) this.#observe();
    const member =
      earlier ?? new StoreMember(this.#context, this.#directoryOf(name), settings, shardCount);
    this.members.set(name, member);
    member.onError = onError ?? member.onError;
    if (hold) member.hold();
    return new Store(member, values, options);
  }

  stats(): StoreStats[] {
    const { registry, shards } = this.#context;
    const names = new Set([...registry.core.keys(HOLDERS_TABLE), ...this.members.keys()]);
    return [...names].sort().map((name) => {
      const directory = this.#directoryOf(name);
      const count = shards.directory.countOf(directory.group) ?? SHARD_COUNT;
      const states = Array.from({ length: count }, (_, shard) => directory.stateOf(shard));
      return {
        name,
        holders: [...directory.holders.keys()].sort(),
        shards: count,
        closedShards: states.filter((state) => state === "closed").length,
        shardsWithoutBackup: states.filter((state) => state !== "backed").length,
        own: this.members.get(name)?.share,
      };
    });
  }

  update(now: number): void {
    for (const { core } of this.members.values()) core.update(now);
  }

  nextAtMs(): number {
    let atMs = Infinity;
    for (const { core } of this.members.values()) atMs = Math.min(atMs, core.nextAtMs());
    return atMs;
  }

  onTimeout(now: number): void {
    for (const { core } of this.members.values()) core.onTimeout(now);
  }

  stop(): void {
    for (const member of this.members.values()) member.stop();
    this.members.clear();
  }

  #directoryOf(name: string): StoreDirectory {
    const { registry, shards, zoneOf } = this.#context;
    return new StoreDirectory(name, { registry: registry.core, shards: shards.directory, zoneOf });
  }

  #observe(): void {
    this.#context.requests.handlers.add(STORES_QUESTION, {}, () =>
      Array.from(this.members.values(), ({ name, share }) => ({ name, ...share })),
    );
    const { core: registry } = this.#context.registry;
    const memberOf = (group = ""): StoreMember | undefined =>
      group.startsWith("store/") ? this.members.get(group.slice("store/".length)) : undefined;
    registry.observe(HOLDERS_TABLE, (name, owner, value, now) => {
      if (value === undefined) this.members.get(name)?.onUnlisted(owner, now);
      this.members.get(name)?.onHoldersChanged();
    });
    registry.observe(CANDIDATES_TABLE, (group) => memberOf(group)?.onHoldersChanged());
    registry.observe(CLAIMS_TABLE, (key, _owner, _value, now) => {
      const { group, shard = 0 } = readClaimKey(key) ?? {};
      memberOf(group)?.onClaimChanged(shard, now);
    });
    registry.observe(COPIES_TABLE, (key, owner, value, now) => {
      const { group, shard = 0 } = readClaimKey(key) ?? {};
      if (value === undefined) memberOf(group)?.onUnlisted(owner, now);
      memberOf(group)?.onCopiesChanged(shard);
    });
  }

  #onLinkChanged(link: ReadyLink): void {
    for (const { core } of this.members.values()) core.onLinkChanged(link);
  }

  #forAll(step: (member: StoreMember) => Promise<void>, onDone: () => void): void {
    if (this.members.size === 0) onDone();
    else void Promise.all(Array.from(this.members.values(), step)).then(onDone);
  }
}
