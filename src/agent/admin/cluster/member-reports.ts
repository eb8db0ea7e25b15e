// Definitions shared by `gossip doctor` and the `ListStores` method, which both request reports from the members.

import * as v from "valibot";

/** The maximum number of members that are queried, because each query opens a link. */
export const MAX_EXAMINED = 512;

export const NUMBER = v.pipe(v.number(), v.minValue(0), v.maxValue(8e15));

/** Whether a request failed only because the member has no handler for it or does not support requests. */
export function isWithoutHandler(reason: string | undefined): boolean {
  return reason === "no-handler" || reason === "unsupported";
}
