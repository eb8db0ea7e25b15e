// What an agent's Redis server has done since its start. The peer passes it on to the metrics and the doctor.

export interface RedisFigures {
  /** The commands by name, with those that scripts have called. */
  readonly commands: ReadonlyMap<string, { readonly calls: number }>;
  /** The number of refusals by kind, such as `PFADD` or `a value of over 32 MiB`. */
  readonly refusals: ReadonlyMap<string, number>;
  readonly openConnections: number;
  readonly acceptedConnections: number;
  /** The kinds of refusal that occurred in the last five minutes. */
  recentRefusals(): string[];
}
