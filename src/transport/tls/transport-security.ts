// A transport's security settings: allowed addresses, TLS, and the resource limits of callers.

import type { CallerAccounts } from "../../core/base/caller-accounts.js";
import type { AddressFilter } from "../connections/address-filter.js";
import type { TransportKeys } from "./transport-keys.js";
import type { TransportTls } from "./transport-tls.js";

/** By default all addresses are allowed, in plain text. */
export interface TransportSecurity {
  readonly tls?: TransportTls | undefined;
  /** In place of `tls`. */
  readonly keys?: TransportKeys | undefined;
  readonly filter?: AddressFilter | undefined;
  /** By default the transport has its own. */
  readonly accounts?: CallerAccounts | undefined;
}
