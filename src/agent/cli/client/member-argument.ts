// Resolves a command's `<member>` argument, which is an address or a unique name. A name can match both a live and a
// dead member if the member restarted at a new address, so each command says which of the two it prefers.

import { bracketsHint, parseAddress, printable } from "gossip/internal/peer.js";
import type { Member } from "../../gen/gossip/admin/v1/admin_pb.js";
import { MemberStatus } from "../../gen/gossip/admin/v1/admin_pb.js";
import { AdminRefusal } from "../common/admin-failure.js";
import type { ClientFlags } from "./admin-client.js";
import { listAll } from "./member-list.js";

/**
 * Resolves a `<member>` argument to an address. If the name matches both live and dead members, `meant` selects which
 * kind to use.
 */
export async function addressOf(
  member: string,
  flags: ClientFlags,
  meant: "live" | "dead" = "live",
): Promise<string> {
  if (parseAddress(member) !== undefined) return member;
  const { members } = await listAll({ contains: member }, flags);
  const named = members.filter(({ info }) => info?.name === member);
  const likely = named.filter((each) => isDead(each) === (meant === "dead"));
  const [found, ...others] = likely.length > 0 ? likely : named;
  if (found === undefined) {
    const advice = bracketsHint(member) ?? "gossip members lists them";
    throw new AdminRefusal(
      `no member has the name or address ${JSON.stringify(member)}: ${advice}`,
    );
  }
  if (others.length === 0) return found.address;
  const addresses = [found, ...others].map(({ address }) => printable(address)).join(", ");
  const message = `${others.length + 1} members have the name ${JSON.stringify(member)}: give the address, one of ${addresses}`;
  throw new AdminRefusal(message);
}

function isDead({ status }: Member): boolean {
  return status === MemberStatus.FAILED || status === MemberStatus.LEFT;
}
