// A blocked client, as the primary knows it.

import type { Wait } from "../commands/command.js";

export interface Waiter {
  readonly ticket: string;
  readonly agent: string;
  readonly database: number;
  readonly wait: Wait;
  readonly arrivedMicros: number;
}
