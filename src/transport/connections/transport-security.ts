// A transport's security settings: the allowed IP addresses, TLS, and the per-client resource limits.

import type { CallerAccounts } from "../../base/core/throttling/caller-accounts.js";
import type { TransportKeys } from "../tls/transport-keys.js";
import type { TransportTls } from "../tls/transport-tls.js";
import type { AddressFilter } from "./address-filter.js";

/**
 * The security settings of a transport. If none are given, all addresses are allowed and connections are in plain text.
 */
export interface TransportSecurity {
  readonly tls?: TransportTls | undefined;
  /** Shared keys, as an alternative to `tls`. */
  readonly keys?: TransportKeys | undefined;
  readonly filter?: AddressFilter | undefined;
  /**
   * Tracks the connections and the memory that each remote client uses. By default the transport creates its own
   * tracker.
   */
  readonly accounts?: CallerAccounts | undefined;
}
