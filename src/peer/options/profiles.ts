// Timing presets for different kinds of network.

/** The name of a timing preset for a kind of network; see {@link PeerOptions.profile}. */
export type Profile = "lan" | "wan" | "local";

/** The ping period and probe timeout of each profile. */
export const PROFILES: Readonly<Record<Profile, { pingPeriodMs: number; probeTimeoutMs: number }>> =
  {
    lan: { pingPeriodMs: 1_000, probeTimeoutMs: 500 },
    wan: { pingPeriodMs: 5_000, probeTimeoutMs: 3_000 },
    local: { pingPeriodMs: 1_000, probeTimeoutMs: 200 },
  };
