// Measures round trips to visible members that the agent has no link to.

import { useEffect } from "preact/hooks";
import { lookAtRoundTrips, seenMembers } from "../model/looking.js";
import { useLooking } from "./use-looking.js";

/** Measures the missing round trips of these members while they are shown. */
export function useRoundTrips(addresses: readonly string[]): void {
  useLooking(lookAtRoundTrips);
  useEffect(() => {
    seenMembers.value = addresses;
  });
}
