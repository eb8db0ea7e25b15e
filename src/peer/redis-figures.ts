// What an agent's Redis server has done since its start. The peer passes it on to the metrics and the doctor.

export interface RedisFigures {
  /** The number of commands by name. */
  readonly commands: ReadonlyMap<string, number>;
  /** The number of refusals by kind, such as `BLPOP` or `a value of over 1 MiB`. */
  readonly refusals: ReadonlyMap<string, number>;
  readonly openConnections: number;
  readonly acceptedConnections: number;
  /** The kinds of refusal that occurred in the last hour. */
  recentRefusals(): string[];
}
