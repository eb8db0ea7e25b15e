// The config keys and variables of earlier releases.

/** By the setting's current key. Where both variables are set, the current one wins. */
export const DEPRECATED_SETTINGS: ReadonlyMap<
  string,
  { readonly key: string; readonly variable: string }
> = new Map([["deadRetention", { key: "goneRetention", variable: "GOSSIP_GONE_RETENTION" }]]);
