// The type of the methods of `gossip.admin.v1.AdminService`, which both the RPC handler and the plain HTTP routes call.

import type { ServiceImpl } from "@connectrpc/connect";
import type { AdminService } from "../../gen/gossip/admin/v1/admin_pb.js";

type Methods = ServiceImpl<typeof AdminService>;

/**
 * The service's methods. They need only `signal` and `protocolName` from the RPC context, and plain HTTP routes omit
 * `protocolName`.
 */
export type AdminMethods = {
  readonly [Name in keyof Methods]: (
    request: Parameters<Methods[Name]>[0],
    call: { readonly signal: AbortSignal; readonly protocolName?: string },
  ) => ReturnType<Methods[Name]>;
};
