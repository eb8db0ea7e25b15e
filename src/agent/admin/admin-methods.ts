// The methods of `gossip.admin.v1.AdminService`, as RPC calls and plain routes both call them.

import type { ServiceImpl } from "@connectrpc/connect";
import type { AdminService } from "../gen/gossip/admin/v1/admin_pb.js";

type Methods = ServiceImpl<typeof AdminService>;

/** Of an RPC's context they use only the signal and the protocol, which a plain route leaves out. */
export type AdminMethods = {
  readonly [Name in keyof Methods]: (
    request: Parameters<Methods[Name]>[0],
    call: { readonly signal: AbortSignal; readonly protocolName?: string },
  ) => ReturnType<Methods[Name]>;
};
