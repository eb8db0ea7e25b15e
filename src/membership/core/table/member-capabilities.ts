// Tracks the features that each member supports besides membership. A peer announces its capabilities under a reserved
// metadata key, which older releases forward. For a member without that key, the capabilities come from its hello.

import { CAPABILITIES, OWN_CAPABILITIES } from "../../../base/core/capabilities.js";
import type { Limits } from "../../../base/core/limits.js";
import type { MetadataValue, PeerInfo } from "../../../base/core/members/record.js";
import { CAPABILITIES_KEY } from "./availability.js";
import type { MemberRecord } from "./member-record.js";
import type { MembershipTable, TableChange } from "./membership-table.js";

/**
 * The capabilities that we assume for a member whose metadata does not list any, until its hello arrives. They are the
 * capabilities of the last release that did not write that metadata key. Assuming fewer would withhold keys and
 * messages from members that can serve them.
 */
const ASSUMED = CAPABILITIES.requests | CAPABILITIES.topics;

const DIALS_PER_PERIOD = 16;

/**
 * The size of the largest cluster in which every pair of members may be linked directly to replicate the registry. That
 * also requires all members to announce the `registryBundles` capability.
 */
export const MAX_DIRECT_MEMBERS = 32;

/** A live member, as the layers above membership see it. */
export interface LiveMember {
  /** The start time of the member's process. It increases with each restart. */
  readonly generation: number;
  /** The member's optional protocol features, as a sum of {@link CAPABILITIES} flags. */
  readonly capabilities: number;
}

/**
 * Whether `maxInboundConnections` is high enough that a direct registry link from every member still leaves connections
 * free for joining peers.
 */
export function hasRoomForDirectLinks(limits: Limits): boolean {
  return limits.maxInboundConnections >= 2 * MAX_DIRECT_MEMBERS;
}

/**
 * Returns `info` with a metadata key added that lists this release's capabilities. If the key would exceed the metadata
 * limits, `info` is returned unchanged, because older releases count the key against those limits and would drop the
 * record.
 */
export function withCapabilities(info: PeerInfo, limits: Limits): PeerInfo {
  // In a small cluster, peers open a direct link to every member whose metadata lists the `registryBundles` capability.
  // Omit that capability if our inbound connection limit is too low for so many links, because other peers cannot see
  // the limit. Our handshake still lists the capability, so peers still send us registry updates in bundles.
  const withheld = hasRoomForDirectLinks(limits) ? 0 : CAPABILITIES.registryBundles;
  const metadata = { ...info.metadata, [CAPABILITIES_KEY]: `${OWN_CAPABILITIES - withheld}` };
  const entries = Object.entries<MetadataValue>(metadata);
  let bytes = 0;
  for (const [key, value] of entries) bytes += bytesOf(key) + bytesOf(value);
  const fits = entries.length <= limits.maxMetadataKeys && bytes <= limits.maxMetadataBytes;
  return fits ? { ...info, metadata } : info;
}

/** Returns the value's length in UTF-8 bytes. It is computed by hand, because core modules cannot use TextEncoder. */
function bytesOf(value: MetadataValue): number {
  if (typeof value !== "string") return value.length;
  let bytes = 0;
  for (const character of value) {
    const code = character.codePointAt(0) ?? 0;
    bytes += 1 + Number(code > 0x7f) + Number(code > 0x7ff) + Number(code > 0xffff);
  }
  return bytes;
}

/** Tracks which optional protocol features (capabilities) each member in the membership table supports. */
export class MemberCapabilities {
  readonly #table: MembershipTable;
  /**
   * The live members whose metadata does not list their capabilities. Each address maps to the capabilities in the
   * member's hello, or to undefined until the hello arrives.
   */
  readonly #unannounced = new Map<string, number | undefined>();
  #live: ReadonlyMap<string, LiveMember> | undefined;
  #neighbours: { readonly of: unknown; readonly addresses: ReadonlySet<string> } | undefined;
  #hasKeylessOwner: boolean | undefined;

  constructor(table: MembershipTable) {
    this.#table = table;
  }

  /** A member's capabilities, or 0 if the address is not a live member. */
  of(address: string): number {
    if (address === this.#table.own.address) return OWN_CAPABILITIES;
    if (this.#live !== undefined) return this.#live.get(address)?.capabilities ?? 0;
    const record = this.#table.live(address)?.record;
    if (record === undefined) return 0;
    return announcedIn(record) ?? this.#unannounced.get(address) ?? ASSUMED;
  }

  /** The other live members. A new map is returned after a member joins, dies, restarts or changes its capabilities. */
  live(): ReadonlyMap<string, LiveMember> {
    if (this.#live !== undefined) return this.#live;
    const live = new Map<string, LiveMember>();
    for (const { address, record } of this.#table.entries()) {
      if (address === this.#table.own.address || this.#table.live(address) === undefined) continue;
      live.set(address, { generation: record.generation, capabilities: this.of(address) });
    }
    this.#live = live;
    return live;
  }

  /**
   * Whether a live member may be chosen as the owner of keys. Normally only members with the `requests` capability may.
   * One older release ignores that rule, and all peers must compute the same owners. So every live member may own keys
   * while any live member runs that release.
   */
  mayOwn(address: string): boolean {
    if (this.#table.live(address) === undefined) return false;
    if (this.#has(address, CAPABILITIES.requests)) return true;
    this.#hasKeylessOwner ??= [...this.#unannounced.keys()].some(
      (other) => this.of(other) === ASSUMED,
    );
    return this.#hasKeylessOwner;
  }

  /**
   * Returns the overlay graph without the members that lack the `requests` capability, and so cannot relay requests.
   */
  requestOverlay(): ReadonlyMap<string, Iterable<string>> {
    const overlay = this.#table.overlay();
    if (this.#unannounced.size === 0) return overlay;
    const relays = (address: string) => this.#has(address, CAPABILITIES.requests);
    const capable = [...overlay].filter(([address]) => relays(address));
    return new Map(capable.map(([address, next]) => [address, [...next].filter(relays)]));
  }

  /**
   * Returns our neighbours. A new set is created whenever the neighbours change, or a handshake changes a member's
   * capabilities. This matters when membership runs in a worker thread: the worker compares the sets by identity to
   * decide when to send an update to the main thread.
   */
  neighbours(): ReadonlySet<string> {
    const all = this.#table.neighbours();
    if (this.#neighbours?.of !== all) this.#neighbours = { of: all, addresses: new Set(all) };
    return this.#neighbours.addresses;
  }

  /**
   * Returns the next few members whose capabilities are unknown, in round-robin order. The caller dials them, to read
   * their capabilities from the handshake. Without these dials, peers would disagree about those members' capabilities.
   */
  takeUnknown(): string[] {
    const taken: string[] = [];
    for (const [address, heard] of this.#unannounced) {
      if (heard === undefined && taken.push(address) === DIALS_PER_PERIOD) break;
    }
    for (const address of taken) {
      this.#unannounced.delete(address);
      this.#unannounced.set(address, undefined);
    }
    return taken;
  }

  onHello(address: string, capabilities: number): void {
    if (!this.#unannounced.has(address)) return;
    const before = this.of(address);
    this.#unannounced.set(address, capabilities);
    if (capabilities === before) return;
    this.#onChanged();
    this.#neighbours = undefined;
  }

  onChange({ address, before, after, wasListed, isListed }: TableChange): void {
    const announced = after && announcedIn(after);
    const isSameBoot = wasListed === isListed && before?.generation === after?.generation;
    if (isSameBoot && announced === (before && announcedIn(before))) return;
    if (isListed && announced === undefined) this.#unannounced.set(address, undefined);
    else this.#unannounced.delete(address);
    this.#onChanged();
  }

  #onChanged(): void {
    this.#live = undefined;
    this.#hasKeylessOwner = undefined;
  }

  #has(address: string, capability: number): boolean {
    return (this.of(address) & capability) !== 0;
  }
}

function announcedIn({ metadata }: MemberRecord): number | undefined {
  const value = metadata.get(CAPABILITIES_KEY)?.value;
  return typeof value === "string" && /^\d{1,9}$/.test(value) ? Number(value) : undefined;
}
