// Clients choose their commands by these versions. Valkey states both, and the first no longer changes.

export const REDIS_VERSION = "7.2.4";
export const VALKEY_VERSION = "9.1.0";
