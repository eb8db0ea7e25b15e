// Applies the filters and the pagination of an admin request to the member list.

import { type MemberDetail, predicateOf } from "gossip/internal/peer.js";
import type { ListMembersRequest } from "../../gen/gossip/admin/v1/admin_pb.js";
import { statusOf } from "../common/messages.js";

/** The member filters of an admin request. An empty filter matches all members. */
type Wanted = Pick<ListMembersRequest, "statuses" | "contains" | "where">;

/**
 * Returns the members that match the request and follow its `after` address. `all` must list the peer itself first, and
 * then the other members by address.
 */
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

/** Returns a predicate that tests whether a member matches the filters of an admin request. */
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

/** Whether the request has any filter. */
export function isSelective({ statuses, contains, where }: Wanted): boolean {
  return statuses.length > 0 || contains !== "" || where !== "";
}
