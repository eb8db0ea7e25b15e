// Adds the statistics of the legacy protocol to those of the native protocol.

import { mergeHistograms } from "../../base/core/histogram.js";
import { REJECTION_REASONS } from "../../base/core/rejection.js";
import type { LegacyDriver } from "../../legacy/legacy-driver.js";
import type { NativeStats } from "./engine.js";
import type { EngineStats } from "./stats.js";

export function withLegacyStats(legacy: LegacyDriver, native: NativeStats): EngineStats {
  const { sizes, counters, roundTrips } = legacy.core;
  const held = {
    deadMembers: native.deadMembers + sizes.dead,
    candidates: native.candidates + sizes.candidates,
    seeds: native.seeds + sizes.seeds,
  };
  const queues = { ...native.queues };
  for (const name of ["deadMembers", "candidates", "seeds"] as const)
    queues[name] = { ...queues[name], length: held[name] };
  const rejected = { ...legacy.rejected };
  for (const reason of REJECTION_REASONS) rejected[reason] += native.rejected[reason];
  return {
    ...counters,
    ...native,
    ...held,
    roundTrips: mergeHistograms(native.roundTrips, roundTrips),
    callsUnderWay: sizes.calls,
    queues,
    rejected,
  };
}
