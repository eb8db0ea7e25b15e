// The type of the methods of `gossip.admin.v1.AdminService`. Both the RPC handler and the HTTP routes under `/v1` call
// these methods.

import type { ServiceImpl } from "@connectrpc/connect";
import type { AdminService } from "../../gen/gossip/admin/v1/admin_pb.js";

type Methods = ServiceImpl<typeof AdminService>;

/**
 * The methods of the admin service. They need only `signal` and `protocolName` from the RPC context. The HTTP routes
 * under `/v1`, which are not RPCs, omit `protocolName`.
 */
export type AdminMethods = {
  readonly [Name in keyof Methods]: (
    request: Parameters<Methods[Name]>[0],
    call: { readonly signal: AbortSignal; readonly protocolName?: string },
  ) => ReturnType<Methods[Name]>;
};
