// `gossip/admin`: the admin service, for applications that run a peer themselves.

export { Admin } from "./admin.js";
export { type AdminLimits, DEFAULT_ADMIN_LIMITS } from "./common/limits.js";
export type { AdminOptions } from "./common/options.js";
export { startAdmin } from "./start-admin.js";
