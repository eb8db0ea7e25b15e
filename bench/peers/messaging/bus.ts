// What the comparison of messages needs of a contender.

import { setTimeout as sleep } from "node:timers/promises";

/** The port of member 0, or of the server. Packets from and to the thousand ports from here on can be lost. */
export const FIRST_PORT = 20_000;
const LOOK_EVERY_MS = 20;

/** Members that all subscribe, and all answer. Member 0 publishes and asks. */
export interface Bus {
  publish(text: string): void;
  ask(text: string): void;
}

/** Each member's message, and each member's answer, is told here. Members answer with the question. */
export type OnDelivery = (text: string) => void;

/** Starts so many members; resolves once they know each other. They end with this process. */
export type StartBus = (members: number, onDelivery: OnDelivery) => Promise<Bus>;

/** Waits for a condition, at most that long. */
export async function until(isSo: () => boolean, withinMs = 60_000): Promise<void> {
  const endsAtMs = performance.now() + withinMs;
  while (!isSo() && performance.now() < endsAtMs) await sleep(LOOK_EVERY_MS);
}
