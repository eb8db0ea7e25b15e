// A transport's security settings: allowed addresses, TLS, and the resource limits of callers.

import type { CallerAccounts } from "../../base/core/throttling/caller-accounts.js";
import type { TransportKeys } from "../tls/transport-keys.js";
import type { TransportTls } from "../tls/transport-tls.js";
import type { AddressFilter } from "./address-filter.js";

/** By default all addresses are allowed, in plain text. */
export interface TransportSecurity {
  readonly tls?: TransportTls | undefined;
  /** Shared keys, as an alternative to `tls`. */
  readonly keys?: TransportKeys | undefined;
  readonly filter?: AddressFilter | undefined;
  /** Tracks each caller's resource use. By default the transport creates its own. */
  readonly accounts?: CallerAccounts | undefined;
}
