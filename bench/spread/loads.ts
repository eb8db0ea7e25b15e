// The loads by which the thresholds of dissemination are judged, and what is measured of each.

/** Of the simulated cluster. */
export const PEERS = 64;

/** Each publisher sends so many messages, one a period. */
export interface Load {
  readonly name: string;
  readonly publishers: number;
  readonly messages: number;
  readonly periodMs: number;
  readonly bytes: number;
  readonly lossRate: number;
}

/** Copies, frames and bytes are those of one peer for one message. */
export interface Cost {
  readonly p99Ms: number;
  readonly copies: number;
  readonly frames: number;
  readonly bytes: number;
  readonly deliveredPercent: number;
  /** How often a side of an exchange found that the tables differ. */
  readonly differences: number;
}

/** What the worker prints. */
export interface Spread {
  /** Of the steady load. */
  readonly byTable: Cost;
  /** Of each load: first with the thresholds as they are, then with each variant. */
  readonly byVariant: readonly (readonly Cost[])[];
}

const RARE = { publishers: 1, messages: 10, periodMs: 1_000 } as const;

/** Many small messages. */
export const STEADY: Load = {
  name: "400 × 100 B a second",
  publishers: 4,
  messages: 150,
  periodMs: 10,
  bytes: 100,
  lossRate: 0,
};

/** All of them. */
export const LOADS: readonly Load[] = [
  STEADY,
  { ...RARE, name: "1 KiB a second, 25 % loss", bytes: 1_024, lossRate: 0.25 },
  { ...RARE, name: "16 KiB a second, 2 % loss", bytes: 16_384, lossRate: 0.02 },
];
