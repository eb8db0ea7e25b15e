// What the parts of one store share at one member.

import type { GossipErrorCode } from "../../base/core/errors.js";
import type { ServiceContext } from "../../mesh/core/service.js";
import type { Registry } from "../../registry/core/registry.js";
import type { Channel } from "./channel.js";
import type { Usage } from "./copy.js";
import type { MissingHolders } from "./missing-holders.js";
import type { StoreDirectory } from "./store-directory.js";

/** The options that concern the holders. */
export interface StoreRules {
  readonly maxBytes: number;
  readonly whenFull: "refuse" | "evict";
  readonly ttlMs: number | undefined;
}

/** What a store needs from its peer, beside the mesh. */
export interface StoreHost {
  readonly mesh: ServiceContext;
  readonly registry: Pick<Registry, "set" | "delete">;
  readonly directory: StoreDirectory;
  readonly shardCount: number;
  readonly rules: StoreRules;
  /** A member that owes an answer for this long counts as silent. */
  readonly silenceMs: number;
  /** Whether calls must wait, because this process has stood still and may have been replaced. */
  isPaused(shard: number, now: number): boolean;
  /** Whether a write may be acknowledged without a backup, if no other holder exists. */
  mayWriteAlone(): boolean;
  /** Calls back once the input of this turn has been handled. */
  afterInput(call: () => void): void;
  report(code: GossipErrorCode, message: string): void;
}

/** The host, and what the store's core adds to it. */
export interface StoreContext extends StoreHost {
  readonly usage: Usage;
  readonly missing: MissingHolders;
  /** The channel over the present link to a member, if there is one. */
  channelTo(address: string): Channel | undefined;
}

/** A number that no other member draws. */
export function newId({ mesh }: StoreHost): number {
  return 1 + Math.floor(mesh.random() * 2 ** 48);
}

/** The time of day as a stamp. */
export function stampAt({ mesh }: StoreHost, now: number): number {
  return Math.max(0, Math.floor(mesh.membership.wallMs(now)) * 1_000);
}
