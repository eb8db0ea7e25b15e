// Measures the round-trip times to the members on screen to which the agent has no link.

import { useEffect } from "preact/hooks";
import { pollRoundTrips, seenMembers } from "../../model/looking.js";
import { useWhileVisible } from "./use-looking.js";

/** Measures the missing round-trip times of these members while they are on screen. */
export function useRoundTrips(addresses: readonly string[]): void {
  useWhileVisible(pollRoundTrips);
  useEffect(() => {
    seenMembers.value = addresses;
  });
}
