// The mesh service of a peer's stores. It dispatches frames, facts, timeouts and registry changes to them.

import type { ReadyLink } from "../membership/core/links/link-details.js";
import type { Service, ServiceFacts, ServiceFrames } from "../mesh/core/service.js";
import { STORES_QUESTION } from "../requests/core/message.js";
import { CANDIDATES_TABLE, CLAIMS_TABLE, readClaimKey } from "../shards/core/shard-entries.js";
import {
  ACCEPTING_TABLE,
  COPIES_TABLE,
  HOLDERS_TABLE,
  JOURNALS_TABLE,
  LATEST_COPIES_TABLE,
  NOTICES_TABLE,
  OLD_COPIES_TABLE,
  SHORTAGES_TABLE,
  storeNameIn,
} from "./core/directory/store-directory.js";
import { SILENT_TABLE } from "./core/liveness/blocked-members.js";
import type { StoreFrame } from "./core/model/store-frames.js";
import { JournalOffers } from "./journal-offers.js";
import { newMemberContext } from "./member-context.js";
import type { StoreMember } from "./store-member.js";
import { sharesOf } from "./store-stats.js";
import { StoreTable } from "./store-table.js";
import type { MemberContext, StoresContext } from "./stores-context.js";

export class StoreService implements Service<StoreFrame> {
  readonly timesOutAlone = true;
  readonly gathers = true;
  readonly table: StoreTable;
  readonly #members = new Map<string, StoreMember>();
  readonly #context: MemberContext;

  readonly frames: ServiceFrames<StoreFrame> = {
    store: (link, frame, now) => {
      if (frame.kind === "pong") return this.#context.blockedMembers.onPong(link, now);
      if (frame.kind === "ping") return this.#context.blockedMembers.onPing(link);
      const member = this.#members.get(frame.name) ?? this.#newHeir(frame);
      member?.core.onFrame(link, frame, now);
    },
  };

  readonly facts: ServiceFacts = {
    "link-ready": ({ link }) => {
      this.#context.blockedMembers.onLinkReady(link);
      this.#onLinkChanged(link);
    },
    "link-room": ({ link }) => this.#onLinkChanged(link),
    "link-over": ({ link }) => {
      this.#context.blockedMembers.onLinkOver(link.address);
      this.#onLinkChanged(link);
    },
    // When a member dies, also notify the holder logic of each store at this peer. The cluster may now be smaller than
    // `minMembers`, in which case writes without a backup are forbidden.
    "member-dead": ({ address }, now) => {
      this.#context.blockedMembers.unwatch(address, now);
      this.#onBlockedChanged();
      for (const { core } of this.#members.values()) core.holder?.onMemberChanged();
    },
    "member-blocked": () => this.#onBlockedChanged(),
    "clock-stepped": () => {
      for (const { core } of this.#members.values()) core.onClockStepped();
    },
  };

  constructor(context: StoresContext) {
    this.#context = newMemberContext(context, this, this.#members);
    this.table = new StoreTable(this.#context, this.#members, () => this.#observe());
    context.mesh.add(this);
    const offers = new JournalOffers(this.table);
    context.registry.core.observe(JOURNALS_TABLE, (name, owner, value, now) => {
      this.#members.get(name)?.core.gate.onAnnouncement(owner, now);
      offers.onAnnouncement(name, value === undefined);
    });
  }

  update(now: number, hadOnlyOwnInput: boolean): void {
    for (const member of this.#members.values()) member.update(now, hadOnlyOwnInput);
    this.#context.moveQueue.update(now);
  }

  nextAtMs(): number {
    const { guard, blockedMembers, moveQueue } = this.#context;
    let atMs = Math.min(guard.nextAtMs(), blockedMembers.nextAtMs, moveQueue.nextAtMs);
    for (const { core } of this.#members.values()) atMs = Math.min(atMs, core.nextAtMs());
    return atMs;
  }

  onTimeout(now: number): void {
    this.#context.guard.onTimeout(now);
    this.#context.blockedMembers.onTimeout(now);
    for (const { core } of this.#members.values()) core.onTimeout(now);
  }

  #onBlockedChanged(): void {
    for (const member of this.#members.values()) member.onHoldersChanged();
  }

  #observe(): void {
    this.#context.requests.handlers.add(STORES_QUESTION, {}, () => sharesOf(this.table));
    const { core: registry } = this.#context.registry;
    const memberOf = (group?: string): StoreMember | undefined =>
      this.#members.get(storeNameIn(group));
    registry.linger(COPIES_TABLE);
    registry.linger(NOTICES_TABLE);
    registry.linger(LATEST_COPIES_TABLE);
    registry.observe(HOLDERS_TABLE, (name, owner, value, now) => {
      this.#context.shards.cutShutdowns.onHolderChanged(owner, value !== undefined, now);
      if (value === undefined) this.#members.get(name)?.onUnlisted(owner, now);
      this.#members.get(name)?.onHoldersChanged();
    });
    registry.observe(SHORTAGES_TABLE, (name) => this.#members.get(name)?.onShortagesChanged());
    registry.observe(NOTICES_TABLE, (name, owner) =>
      this.#members.get(name)?.onNoticeChanged(owner),
    );
    registry.observe(ACCEPTING_TABLE, (name) => {
      const core = this.#members.get(name)?.core;
      core?.gate.onOperatorActed();
      core?.holder?.onMemberChanged();
    });
    registry.observe(LATEST_COPIES_TABLE, (name) =>
      this.#members.get(name)?.core.holder?.onSideChanged(),
    );
    registry.observe(OLD_COPIES_TABLE, (name) => this.#members.get(name)?.waits.checkSoon());
    registry.observe(SILENT_TABLE, (address, _owner, value, now) => {
      if (value !== undefined) this.#context.blockedMembers.onDoubt(address, now);
      this.#onBlockedChanged();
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

  /** Adds a store that this peer has not opened, if the frame is from its last holder, which looks for an heir. */
  #newHeir({ kind, name }: StoreFrame): StoreMember | undefined {
    if (kind !== "adopt") return kind === "keep" ? this.table.heirOf(name) : undefined;
    // A peer that has just restarted knows no holder yet. It ignores the frame, which was meant for its previous
    // process.
    const { holders, hasTaker } = this.table.viewOf(name);
    return holders.size > 0 && !hasTaker ? this.table.heirOf(name) : undefined;
  }

  #onLinkChanged(link: ReadyLink): void {
    for (const { core } of this.#members.values()) core.onLinkChanged(link);
  }
}
