// Round trips to members that the agent has no link to: found out while they are looked at.

import { useEffect } from "preact/hooks";
import { lookAtRoundTrips, seenMembers } from "../model/looking.js";
import { useLooking } from "./use-looking.js";

/** Has those found out that the agent does not know, as long as the members at these addresses are shown. */
export function useRoundTrips(addresses: readonly string[]): void {
  useLooking(lookAtRoundTrips);
  useEffect(() => {
    seenMembers.value = addresses;
  });
}
