// The records of the real parts.

import { createHash } from "node:crypto";

const SESSION_BYTES = 300;
export const LIFETIME_MS = 86_400_000;
const LANES = 512;

export function keyOf(index: number): string {
  return `session:${10_000_000 + index}`;
}

/** With its quotes it has {@link SESSION_BYTES}. */
export function sessionOf(index: number): string {
  const token = createHash("md5").update(keyOf(index)).digest("hex");
  return token.padEnd(SESSION_BYTES - 2, "v");
}

/** Calls once for each session of a store of that size. */
export async function withEachSession(
  bytes: number,
  call: (index: number) => Promise<unknown>,
): Promise<void> {
  let next = 0;
  const lane = async (): Promise<void> => {
    while (next < bytes / SESSION_BYTES) await call(next++);
  };
  await Promise.all(Array.from({ length: LANES }, lane));
}
