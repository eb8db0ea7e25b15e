// Durations in virtual time.

export const SECOND_MS = 1_000;
export const MINUTE_MS = 60 * SECOND_MS;
export const HOUR_MS = 60 * MINUTE_MS;
export const DAY_MS = 24 * HOUR_MS;
/** Long enough for a frame to be delivered, and far shorter than any of the protocol's grace periods. */
export const DELIVERY_MS = 20;
/** Long enough for a peer to open many links. */
export const LINKED_MS = 200;
