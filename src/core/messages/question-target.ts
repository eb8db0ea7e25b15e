// The recipients of a question, and how each was asked.

import type { Hop } from "./message.js";

/** One who was asked, and has not answered. */
export interface Target {
  readonly address: string;
  /** The link of ours that it was last asked over; undefined while there is none. */
  linkId: number | undefined;
  /** Those who hand the question on to it, beginning with the one at the end of that link. */
  way: readonly string[];
  /** All who were ever to hand it on to it from us: they may bring its answer. */
  readonly bearers: Set<string>;
  /** The boot of that member which may have the question; undefined until it was sent. */
  generation: number | undefined;
  /** Whether a link to the member itself is asked for. */
  isWanted: boolean;
}

/** One who is to be asked. */
export function newTarget(address: string): Target {
  return {
    address,
    linkId: undefined,
    way: [],
    bearers: new Set(),
    generation: undefined,
    isWanted: false,
  };
}

/** The hop to a target, for the boot of it that may have the question. */
export function hopTo({ address, generation = 0 }: Target): Hop {
  return { address, below: 0, relaysOnly: false, generation };
}
