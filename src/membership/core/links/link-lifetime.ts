// Decides when to close links. The opener closes a link that it no longer needs. Either side closes a link that stays
// silent, or a duplicate link that hangs, since the other end may be dead.

import {
  IDLE_LINK_MS,
  LINK_PATIENCE_MS,
  MESSAGE_LINK_MS,
  STALE_LINK_MS,
  STALE_LINK_PERIODS,
} from "../../../base/core/timing/native-timing.js";
import { isHung, type LinkState, type LinkTable } from "./link-table.js";

/** Whether to keep, close or refuse a link. */
export type LinkLifetime =
  | { readonly type: "keep" }
  | { readonly type: "close"; readonly reason: string }
  | { readonly type: "refuse"; readonly reason: string };

/** The inputs of `lifetimeOf`, besides the link and the time. */
export interface LinkLifetimeContext {
  readonly links: LinkTable;
  readonly neighbours: ReadonlySet<string>;
  readonly pingPeriodMs: number;
}

const KEEP: LinkLifetime = { type: "keep" };

/** Decides whether to keep, close or refuse a link now. */
export function lifetimeOf(
  link: LinkState,
  context: LinkLifetimeContext,
  now: number,
): LinkLifetime {
  const { links, neighbours, pingPeriodMs } = context;
  // The transport enforces the timeout of a dial.
  if (link.isOutbound && !link.isReady) return KEEP;
  const isNeighbour = neighbours.has(link.address ?? "");
  const isKept = link.isForMessages && !isNeighbour && links.hasSpareCapacity;
  const staleMs = Math.max(
    isKept ? MESSAGE_LINK_MS : STALE_LINK_MS,
    STALE_LINK_PERIODS * pingPeriodMs,
  );
  const silentMs = now - link.heardAtMs;
  // Close a duplicate link to a member if that link is hung or silent. The peer that opened the duplicate normally
  // closes it, but we may have missed that close. The leftover link would then make the member seem connected after its
  // working link breaks.
  const isReplaced = (isHung(link) || silentMs > IDLE_LINK_MS) && links.isSuperfluous(link);
  if (isReplaced || silentMs > staleMs) {
    return { type: "close", reason: "nothing comes over it" };
  }
  if (!link.isReady && now - link.openedAtMs > IDLE_LINK_MS) {
    return { type: "refuse", reason: "no hello came in time" };
  }
  if (!link.isOutbound || link.address === undefined) return KEEP;
  const isUnneeded = !isNeighbour && !isKept && now - link.usedAtMs > IDLE_LINK_MS;
  const isSecond =
    links.isSuperfluous(link) &&
    now - link.openedAtMs > LINK_PATIENCE_MS &&
    link.purpose?.type !== "seed";
  return isUnneeded || isSecond ? { type: "close", reason: "no longer needed" } : KEEP;
}
