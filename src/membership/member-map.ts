// The snapshot of the member list that applications receive.

import type { Member } from "./core/table/member.js";

/** An immutable map of members by address. */
export interface MemberMap extends ReadonlyMap<string, Member> {
  /**
   * Returns the members as an array, in the map's order. Without this, `JSON.stringify` would serialize the map as
   * `{}`.
   */
  toJSON(): readonly Member[];
}

export function memberMap(members: Iterable<Member>): MemberMap {
  return new JsonMap(Array.from(members, (member) => [member.address, member] as const));
}

class JsonMap extends Map<string, Member> {
  toJSON(): readonly Member[] {
    return [...this.values()];
  }
}
