// Measures the round-trip times to the members on screen to which the agent has no link.

import { useEffect } from "preact/hooks";
import { lookAtRoundTrips, seenMembers } from "../model/looking.js";
import { useLooking } from "./use-looking.js";

/** Measures the missing round-trip times of these members while they are on screen. */
export function useRoundTrips(addresses: readonly string[]): void {
  useLooking(lookAtRoundTrips);
  useEffect(() => {
    seenMembers.value = addresses;
  });
}
