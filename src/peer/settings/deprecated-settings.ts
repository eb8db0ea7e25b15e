// Deprecated config keys and environment variables that are still accepted.

/** The deprecated names, keyed by the setting's current key. If both variables are set, the current one wins. */
export const DEPRECATED_SETTINGS: ReadonlyMap<
  string,
  { readonly key: string; readonly variable: string }
> = new Map([["deadRetention", { key: "goneRetention", variable: "GOSSIP_GONE_RETENTION" }]]);
