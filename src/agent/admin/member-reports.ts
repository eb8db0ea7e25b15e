// What the doctor and the list of stores share in asking members about themselves.

import * as v from "valibot";

/** Examining a member opens a link to it. */
export const MAX_EXAMINED = 512;

export const NUMBER = v.pipe(v.number(), v.minValue(0), v.maxValue(8e15));

/** Whether a request failed only because the member does not know it. */
export function isWithoutHandler(reason: string | undefined): boolean {
  return reason === "no-handler" || reason === "unsupported";
}
