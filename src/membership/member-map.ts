// A snapshot of the member list, as applications get it.

import type { Member } from "./core/table/member.js";

/** An immutable map of members by address. */
export interface MemberMap extends ReadonlyMap<string, Member> {
  /** The members in their order, for `JSON.stringify`, which shows nothing of a plain map. */
  toJSON(): readonly Member[];
}

/** Builds a {@link MemberMap}. */
export function memberMap(members: Iterable<Member>): MemberMap {
  return new JsonMap(Array.from(members, (member) => [member.address, member] as const));
}

class JsonMap extends Map<string, Member> {
  toJSON(): readonly Member[] {
    return [...this.values()];
  }
}
