// A hook that measures the round-trip time from the agent to the members on screen that have no round-trip time yet.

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
