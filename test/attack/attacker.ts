// A child process that runs one requested attack, reports how much it sent, and exits. It is a separate process so that
// the attack's own CPU cost does not slow the peers under attack.

import { subscribe } from "node:diagnostics_channel";
import type { Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { seededRandom } from "../support/seeded-random.js";
import type { Attack, Round } from "./attack.js";
import { MEMBER_ATTACKS } from "./member-attacks.js";
import type { AttackCost, AttackOrder } from "./messages.js";
import { PORT_ATTACKS } from "./port-attacks.js";

const ATTACKS: Readonly<Record<string, Attack>> = { ...MEMBER_ATTACKS, ...PORT_ATTACKS };

const open = new Set<Socket>();
let bytes = 0;
let connections = 0;
subscribe("net.client.socket", (message) => {
  const { socket } = message as { readonly socket: Socket };
  open.add(socket);
  socket.once("connect", () => {
    connections += 1;
  });
  socket.once("close", () => {
    open.delete(socket);
    bytes += socket.bytesWritten;
  });
});

async function attack({ name, target, durationMs }: AttackOrder): Promise<AttackCost> {
  const endsAtMs = performance.now() + durationMs;
  const leftMs = (): number => endsAtMs - performance.now();
  const round: Round = {
    target,
    isOver: () => leftMs() <= 0,
    wait: (waitMs) => sleep(Math.max(0, Math.min(waitMs, leftMs()))),
    random: seededRandom(1),
  };
  // Some attacks wait for an answer that never arrives, so stop waiting two seconds after the deadline.
  const patience = sleep(durationMs + 2_000, undefined);
  const note = await Promise.race([ATTACKS[name]?.(round), patience]);
  for (const socket of open) bytes += socket.bytesWritten;
  return { bytes, connections, note: note ?? "" };
}

process.on("uncaughtException", () => {
  // Errors are expected here, because the peers close an attacker's connections.
});
process.on("message", (order: AttackOrder) => {
  void attack(order).then((cost) => process.send?.(cost, () => process.exit()));
});
process.on("disconnect", () => process.exit());
