// The limits on the native protocol's input.

import type { Limits } from "../../base/core/limits.js";
import type { RecordLimits } from "../../base/core/members/address-limits.js";

/** The {@link Limits} that the codec enforces, and the addresses that it accepts. */
export type NativeLimits = RecordLimits &
  Pick<
    Limits,
    | "maxVersion"
    | "maxRecordsPerFrame"
    | "maxMetadataKeys"
    | "maxMetadataBytes"
    | "maxMetadataKeyBytes"
    | "maxMessageBytes"
  >;
