// The limits on what the native protocol takes in.

import type { Limits } from "../core/base/limits.js";
import type { RecordLimits } from "./legacy-dialect.js";

/** Those of {@link Limits} that the codec sees to, and whom it takes in. */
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
