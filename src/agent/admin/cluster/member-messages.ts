// Caches the protobuf messages that describe members. Most of a large member list is the same on each request, and
// building its messages is most of the cost of a response.

import { MANY_KEYS, type MemberDetail } from "gossip/internal/peer.js";
import type { Member } from "../../gen/gossip/admin/v1/admin_pb.js";
import { memberMessage } from "../common/messages.js";

interface Kept {
  readonly member: MemberDetail;
  readonly message: Member;
}

/**
 * Converts members to protobuf messages, and caches them. The messages are shared between responses: do not modify
 * them.
 */
export class MemberMessages {
  #kept = new Map<string, Kept>();

  /** Returns the messages for a member list. Members that are not in the list are evicted from the cache. */
  ofList(members: readonly MemberDetail[]): Member[] {
    const kept = new Map<string, Kept>();
    const messages = members.map((member) => {
      const entry = this.#entryOf(member);
      const keys = Object.keys(entry.message.info?.metadata ?? {}).length;
      // Do not cache a member with many metadata keys: its message takes far more memory than the encoded metadata.
      if (keys < MANY_KEYS) kept.set(member.address, entry);
      return entry.message;
    });
    this.#kept = kept;
    return messages;
  }

  #entryOf(member: MemberDetail): Kept {
    const held = this.#kept.get(member.address);
    if (held !== undefined && isSameMember(member, held.member)) return held;
    return { member, message: memberMessage(member) };
  }
}

/** Whether two records describe the same state of one member. */
export function isSameMember(a: MemberDetail, b: MemberDetail): boolean {
  return (
    a.status === b.status &&
    a.isSuspected === b.isSuspected &&
    a.health === b.health &&
    a.reason === b.reason &&
    a.version === b.version &&
    a.incarnation === b.incarnation &&
    a.startedAtMs === b.startedAtMs &&
    a.knownSinceMs === b.knownSinceMs &&
    a.changedAtMs === b.changedAtMs &&
    a.roundTripMs === b.roundTripMs &&
    a.dialect === b.dialect
  );
}
