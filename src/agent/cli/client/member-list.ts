// Fetches an agent's whole member list, which may take several pages.

import type { MessageInitShape } from "@bufbuild/protobuf";
import type {
  ListMembersRequestSchema,
  ListMembersResponse,
} from "../../gen/gossip/admin/v1/admin_pb.js";
import { ask, type ConnectionFlags } from "./admin-client.js";

/** Requests pages until the list is complete. */
export async function listAll(
  request: MessageInitShape<typeof ListMembersRequestSchema>,
  flags: ConnectionFlags,
): Promise<ListMembersResponse> {
  const list = (after: string) =>
    ask(flags, (client, options) => client.listMembers({ ...request, after }, options));
  const all = await list("");
  for (let { next } = all; next !== "";) {
    const more = await list(next);
    all.members.push(...more.members);
    next = more.next;
  }
  return { ...all, next: "" };
}
