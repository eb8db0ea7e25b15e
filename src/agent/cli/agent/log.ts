// The agent's log: pino, as JSON lines for machines or one short line for people.

import { printable, waitAtMost } from "gossip/internal/peer.js";
import { destination, type Logger as PinoLogger, pino, stdTimeFunctions } from "pino";
import { prettyFactory } from "pino-pretty";
import { hasColors } from "../output/output.js";
import type { LogFormat, LogLevel } from "./log-choices.js";

/** Further lines are dropped while this many bytes wait for a slow reader or a full disk. */
const MAX_WAITING_BYTES = 1_048_576;
const FLUSH_MS = 1_000;

export interface AgentLog {
  readonly logger: PinoLogger;
  /** Writes the waiting lines, unless that takes too long. Call it before the process exits. */
  close(): Promise<void>;
}

/** Opens a log that never blocks the event loop. It reports dropped lines once it can write again. */
export function openLog(format: LogFormat, level: LogLevel, descriptor: 1 | 2): AgentLog {
  const output = destination({ dest: descriptor, sync: false, maxLength: MAX_WAITING_BYTES });
  const options = { level, base: null, timestamp: stdTimeFunctions.isoTime };
  const asText = format === "json" ? (line: string) => line : pretty();
  const logger = pino(options, { write: (line: string) => void output.write(asText(line)) });
  let lostCount = 0;
  // After a failed write the lines keep waiting, and the next line tries again.
  output.on("error", () => {});
  output.on("drop", () => {
    lostCount += 1;
  });
  output.on("drain", () => {
    const lost = lostCount;
    lostCount = 0;
    if (lost > 0)
      logger.warn({ lost }, `${lost} lines of the log were lost: its reader is too slow`);
  });
  const close = async (): Promise<void> => {
    logger.level = "silent";
    const flushed = new Promise((resolve) => output.once("close", resolve).once("error", resolve));
    output.end();
    await waitAtMost(FLUSH_MS, () => flushed);
    // Otherwise pino would wait for the reader when the process exits.
    output.destroy();
  };
  return { logger, close };
}

function pretty(): (line: string) => string {
  const asText = prettyFactory({
    colorize: hasColors(),
    translateTime: "SYS:HH:MM:ss.l",
    messageFormat: "{address} {msg}",
    hideObject: true,
  });
  // External text must not inject log lines or terminal control codes.
  return (line) => {
    const fields = JSON.parse(line) as Readonly<Record<string, unknown>>;
    return asText({ ...fields, msg: printable(String(fields["msg"] ?? "")) });
  };
}
