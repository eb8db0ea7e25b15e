// Deprecated config keys and environment variables that are still accepted.

/**
 * The deprecated config key and environment variable of each renamed setting, indexed by the setting's current key. If
 * both the current and the deprecated variable are set, the current variable wins.
 */
export const DEPRECATED_SETTINGS: ReadonlyMap<
  string,
  { readonly key: string; readonly variable: string }
> = new Map([["deadRetention", { key: "goneRetention", variable: "GOSSIP_GONE_RETENTION" }]]);
