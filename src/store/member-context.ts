// Builds the objects that all stores of a peer share, such as the memory guard, and answers their questions about those
// stores.

import { UNLIMITED_MEMORY } from "../base/system/process-memory.js";
import type { AnyService } from "../mesh/core/mesh-core.js";
import { LeasePrefetch } from "./core/cache/lease-prefetch.js";
import { MoveQueue } from "./core/holder/move-queue.js";
import { BlockedMembers } from "./core/liveness/blocked-members.js";
import { exclusionOf } from "./core/liveness/exclusion.js";
import { MemoryGuard } from "./core/memory/memory-guard.js";
import { type StoreMember, silenceMsOf } from "./store-member.js";
import type { MemberContext, StoresContext } from "./stores-context.js";

type Members = ReadonlyMap<string, StoreMember>;

export function newMemberContext(
  context: StoresContext,
  service: AnyService,
  members: Members,
): MemberContext {
  const { environment, mesh, registry, memoryLimitBytes, hasMinMembersWithout } = context;
  const guard = new MemoryGuard(environment.memory ?? UNLIMITED_MEMORY, memoryLimitBytes);
  const blockedMembers = new BlockedMembers({
    mesh: mesh.context,
    registry: registry.core,
    silenceMs: silenceMsOf(context),
    oldestCallAtMs: () => oldestCallAtMs(members),
    awaitedSince: (atMs) => awaitedSince(members, context, atMs),
    holdsWith: (address) => holdsWith(members, address),
  });
  const { crashes } = context.voters;
  crashes.listeners.add((address, now) => {
    if (!crashes.hasCrashed(address, now)) return;
    for (const { core } of members.values()) core.holder?.succession.onCrashed(address, now);
  });
  return {
    ...context,
    service,
    guard,
    moveQueue: new MoveQueue(),
    blockedMembers,
    leasePrefetch: new LeasePrefetch(),
    hasUrgentMove: () => [...members.values()].some((member) => member.hasUrgentMove),
    exclusionIn: ({ candidates }) =>
      exclusionOf(
        [...candidates.keys()],
        mesh.context,
        blockedMembers.silent,
        hasMinMembersWithout,
      ),
  };
}

function oldestCallAtMs(members: Members): number {
  let atMs = Infinity;
  for (const { core } of members.values()) atMs = Math.min(atMs, core.calls.oldestAtMs);
  return atMs;
}

/**
 * Returns the addresses of the members that have not yet answered a store call made at or before `atMs`. If this peer
 * is also waiting for exactly one member to confirm its shard claims, that member is included too.
 */
function awaitedSince(members: Members, { registry }: StoresContext, atMs: number): string[] {
  if (oldestCallAtMs(members) > atMs) return [];
  const { awaited } = registry.core;
  const holders = [...members.values()].flatMap(({ core }) => core.calls.awaitedSince(atMs));
  return awaited.length === 1 ? [...holders, ...awaited] : holders;
}

function holdsWith(members: Members, address: string): boolean {
  return [...members.values()].some(
    ({ role, directory }) => role === "holder" && directory.candidates.has(address),
  );
}
