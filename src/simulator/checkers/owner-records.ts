// Keeps every record that each simulated peer has written about itself. The checkers use this to verify that no peer
// holds info or counters that the described member never wrote.

import type { MemberRecord } from "../../membership/core/table/member-record.js";
import { infoText } from "./info-text.js";

/** What a peer has written about itself in one generation. */
interface Words {
  incarnation: number;
  version: number;
  /**
   * For each version of the peer's record, the names and metadata that the peer wrote at that version, serialised as
   * text.
   */
  readonly infos: Map<number, Set<string>>;
  /**
   * Each name that the peer has had, with the version at which it was written. For a dead member, other peers keep only
   * the name and the version, and drop the metadata.
   */
  readonly names: Set<string>;
  /** The incarnations in which the peer announced a leave. */
  readonly left: Set<number>;
}

export class OwnerRecords {
  readonly #byAddress = new Map<string, Map<number, Words>>();

  /** Adds a record that a peer has written about itself. */
  note(record: MemberRecord): void {
    const { address, generation, incarnation, version, status } = record;
    const generations = this.#byAddress.getOrInsertComputed(address, () => new Map());
    const words = generations.getOrInsertComputed(generation, newWords);
    words.incarnation = Math.max(words.incarnation, incarnation);
    words.version = Math.max(words.version, version);
    words.infos.getOrInsertComputed(version, () => new Set()).add(ownInfoText(record));
    words.names.add(nameAt(record));
    if (status === "left") words.left.add(incarnation);
  }

  /** True if the member announced its leave. */
  hasLeft({ address, generation, incarnation }: MemberRecord): boolean {
    return this.#byAddress.get(address)?.get(generation)?.left.has(incarnation) === true;
  }

  /**
   * Checks a member record against what that member wrote about itself. Returns a description of the first value that
   * the member never wrote, or undefined if there is none.
   */
  faultOf(record: MemberRecord): string | undefined {
    const { address, generation, incarnation, version, status } = record;
    const words = this.#byAddress.get(address)?.get(generation);
    if (words === undefined) return `generation ${generation} of ${address}, which never began one`;
    if (incarnation > words.incarnation) {
      return `incarnation ${incarnation} of ${address}, which never rose above ${words.incarnation}`;
    }
    if (version > words.version) {
      return `version ${version} of ${address}, which never wrote more than ${words.version}`;
    }
    const isItsOwn =
      status === "live"
        ? words.infos.get(version)?.has(infoText(record))
        : words.names.has(nameAt(record));
    if (isItsOwn !== true) {
      return `info of ${address} at version ${version} that it never wrote`;
    }
    if (status === "left" && !words.left.has(incarnation)) {
      return `that ${address} left at incarnation ${incarnation}, which it did not`;
    }
    return undefined;
  }
}

/** Describes the counter that decreased between two records of one member, or returns undefined if none did. */
export function fallenBetween(before: MemberRecord, after: MemberRecord): string | undefined {
  if (after.generation !== before.generation) {
    if (after.generation > before.generation) return undefined;
    return `generation fell from ${before.generation} to ${after.generation}`;
  }
  if (after.incarnation < before.incarnation) {
    return `incarnation fell from ${before.incarnation} to ${after.incarnation}`;
  }
  if (after.version < before.version) {
    return `version fell from ${before.version} to ${after.version}`;
  }
  return undefined;
}

/**
 * Serialises the name and metadata in a peer's own record. The metadata is included even if the record's status is not
 * live, because the peer itself keeps its metadata in that case.
 */
export function ownInfoText(record: MemberRecord): string {
  return infoText(record.status === "live" ? record : { ...record, status: "live" });
}

function nameAt({ name, version }: MemberRecord): string {
  return `${version} ${name}`;
}

function newWords(): Words {
  return { incarnation: -1, version: -1, infos: new Map(), names: new Set(), left: new Set() };
}
