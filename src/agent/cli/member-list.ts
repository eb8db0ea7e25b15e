// All members that an agent lists: more than fit into one answer come in several.

import type { MessageInitShape } from "@bufbuild/protobuf";
import type {
  ListMembersRequestSchema,
  ListMembersResponse,
} from "../gen/gossip/admin/v1/admin_pb.js";
import { ask, type ConnectionFlags } from "./admin-client.js";

/** Asks until there are no more. */
export async function listAll(
  request: MessageInitShape<typeof ListMembersRequestSchema>,
  flags: ConnectionFlags,
): Promise<ListMembersResponse> {
  const list = (after: string) =>
    ask(flags, (client, options) => client.listMembers({ ...request, after }, options));
  const all = await list("");
  for (let { next } = all; next !== ""; ) {
    const more = await list(next);
    all.members.push(...more.members);
    next = more.next;
  }
  return { ...all, next: "" };
}
