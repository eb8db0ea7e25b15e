// The timing of each kind of network.

/** What a peer's network is like; see {@link PeerOptions.profile}. */
export type Profile = "lan" | "wan" | "local";

/** The durations of each profile. */
export const PROFILES: Readonly<Record<Profile, { pingPeriodMs: number; probeTimeoutMs: number }>> =
  {
    lan: { pingPeriodMs: 1_000, probeTimeoutMs: 500 },
    wan: { pingPeriodMs: 5_000, probeTimeoutMs: 3_000 },
    local: { pingPeriodMs: 1_000, probeTimeoutMs: 200 },
  };
