// Which members a client of the admin service asks for.

import { type MemberDetail, predicateOf } from "gossip/internal/peer.js";
import type { ListMembersRequest } from "../gen/gossip/admin/v1/admin_pb.js";
import { statusOf } from "./messages.js";

/** What members are asked for by; empty for all. */
type Wanted = Pick<ListMembersRequest, "statuses" | "contains" | "where">;

/** Those that are asked for, of a list with the peer itself first and the others by address. */
export function pickedBy(
  request: ListMembersRequest,
  all: readonly MemberDetail[],
): readonly MemberDetail[] {
  const { after } = request;
  const isWanted = isWantedBy(request);
  const [self] = all;
  const isLeft = ({ isSelf, address }: MemberDetail): boolean => {
    return after === "" || (!isSelf && (after === self?.address || address > after));
  };
  return all.filter((member) => isLeft(member) && isWanted(member));
}

/** Says which members are asked for. */
export function isWantedBy({
  statuses,
  contains,
  where,
}: Wanted): (member: MemberDetail) => boolean {
  const wantedStatuses = new Set(statuses);
  const isPicked = predicateOf(where);
  return (member) =>
    (wantedStatuses.size === 0 || wantedStatuses.has(statusOf(member))) &&
    (member.address.includes(contains) || member.info.name.includes(contains)) &&
    isPicked(member);
}

/** Whether anything is asked for but the whole list. */
export function isSelective({ statuses, contains, where }: Wanted): boolean {
  return statuses.length > 0 || contains !== "" || where !== "";
}
