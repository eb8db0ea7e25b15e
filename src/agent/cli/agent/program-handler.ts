// `gossip agent --handle` and `--on`: a program answers the requests of one name, or runs for each message of
// a topic. It reads the value from standard input, and its standard output is the answer.

import { spawn } from "node:child_process";
import {
  type KindLogger,
  type RequestHandler,
  type Subscription,
  thrownText,
} from "gossip/internal/peer.js";
import { jsonOrBytes } from "../common/json-or-bytes.js";
import { formatDuration } from "../output/output.js";
import { failureText } from "./command-check.js";
import { wordsOf } from "./program-file.js";
import { programEnd, SUPERVISED } from "./program-run.js";

/** The number of programs that one handler runs concurrently. Further requests are queued. */
export const PROGRAM_CONCURRENCY = 4;
/** The size limit of the output with which a program answers one request. */
const MAX_ANSWER_BYTES = 1_048_576;
/** How many characters from the end of a program's standard error are kept, to explain its failure. */
const MAX_ERROR_CHARACTERS = 1_024;
/** The only variables that a program inherits: the agent's environment may hold secrets. */
const PASSED_VARIABLES = ["PATH", "HOME", "USER", "LANG", "TZ", "TMPDIR", "PATHEXT", "COMSPEC"];

/** Runs the program for each request. The command is split at whitespace, without a shell. */
export function programHandler(
  name: string,
  command: string,
  timeoutMs: number,
): RequestHandler<Uint8Array, unknown> {
  return async (task, { from, signal, headers }) => {
    const variables = {
      GOSSIP_REQUEST: name,
      GOSSIP_FROM: from,
      GOSSIP_HEADERS: JSON.stringify(headers),
    };
    const output = await runProgram(command, {
      input: task,
      variables,
      timeoutMs,
      signal,
      isAnswer: true,
    });
    return output.length === 0 ? undefined : jsonOrBytes(output);
  };
}

/** The options for running an external program once for each message of a topic. */
export interface ListenerParts {
  readonly topic: string;
  readonly command: string;
  readonly timeoutMs: number;
  readonly logger: KindLogger;
  /**
   * Aborts when the agent's shutdown runs out of time. The running program is then killed, the remaining messages are
   * skipped, and their number is logged.
   */
  readonly signal?: AbortSignal;
}

/** Runs the program for each message, one at a time, and logs failures. */
export async function runForEach(
  messages: Subscription<Uint8Array>,
  { topic, command, timeoutMs, logger, signal }: ListenerParts,
): Promise<void> {
  let dropped = 0;
  for await (const message of messages) {
    if (message.type === "gap" && (message.missed > 0 || message.countUnknown)) {
      const { from, missed, countUnknown } = message;
      const kind = `messages on ${topic} were missed`;
      logger.warn(
        { topic, from, missed },
        `${missed}${countUnknown ? " or more" : ""} ${kind}`,
        kind,
      );
    }
    if (message.type !== "message") continue;
    if (signal?.aborted === true) {
      dropped += 1;
      continue;
    }
    const { from, id, value: input, headers = {} } = message;
    const variables = {
      GOSSIP_TOPIC: topic,
      GOSSIP_FROM: from,
      GOSSIP_MESSAGE: id,
      GOSSIP_HEADERS: JSON.stringify(headers),
    };
    try {
      await runProgram(command, { input, variables, timeoutMs, signal });
    } catch (error) {
      const reason = thrownText(error);
      const kind = `the program for ${topic} failed`;
      logger.warn({ topic, id, reason }, `${kind}: ${reason}`, kind);
    }
  }
  if (dropped === 0) return;
  const kind = `messages on ${topic} were not handled before the agent ended`;
  logger.warn({ topic, dropped }, `${dropped} ${kind}`, kind);
}

interface ProgramTask {
  /** The bytes to write to the program's standard input. */
  readonly input: Uint8Array;
  readonly variables: Readonly<Record<string, string>>;
  readonly timeoutMs: number;
  /** Whether the standard output is an answer. Otherwise it is discarded, and has no limit. */
  readonly isAnswer?: boolean;
  /** Kills the program when it aborts. */
  readonly signal?: AbortSignal | undefined;
}

/** Runs a program and returns its output; rejects if it fails. */
export async function runProgram(command: string, task: ProgramTask): Promise<Buffer> {
  const { input, variables, timeoutMs, signal } = task;
  const [program = "", ...words] = wordsOf(command);
  const timeOut = AbortSignal.timeout(timeoutMs);
  const tooMuch = new AbortController();
  const child = spawn(program, words, {
    stdio: ["pipe", task.isAnswer ? "pipe" : "ignore", "pipe"],
    ...SUPERVISED,
    env: { ...passedVariables(), ...variables },
  });
  const chunks: Buffer[] = [];
  let byteLength = 0;
  let errors = "";
  child.stdout?.on("data", (chunk: Buffer) => {
    byteLength += chunk.length;
    if (byteLength > MAX_ANSWER_BYTES) tooMuch.abort();
    else chunks.push(chunk);
  });
  child.stderr?.setEncoding("utf8").on("data", (text: string) => {
    errors = (errors + text).slice(-MAX_ERROR_CHARACTERS);
  });
  // Ignore errors on standard input, because the program may exit without reading it.
  child.stdin?.on("error", () => {}).end(input);
  const ends = [timeOut, tooMuch.signal, ...(signal === undefined ? [] : [signal])];
  const end = await programEnd(child, AbortSignal.any(ends));
  if (end.type === "not-run") throw failure("NOT_RUN", `${program}: ${end.error.message}`);
  if (tooMuch.signal.aborted) {
    throw failure("TOO_MUCH_OUTPUT", `${program} wrote more than ${MAX_ANSWER_BYTES} bytes`);
  }
  if (end.code === null && timeOut.aborted) {
    throw failure("TIMED_OUT", `${program} ran for longer than ${formatDuration(timeoutMs)}`);
  }
  if (end.code !== 0) throw failure(`EXIT_${end.code ?? end.signalName}`, failureText(end, errors));
  return Buffer.concat(chunks);
}

function passedVariables(): Record<string, string> {
  const { env } = process;
  return Object.fromEntries(
    PASSED_VARIABLES.flatMap((name) => (env[name] === undefined ? [] : [[name, env[name]]])),
  );
}

function failure(code: string, message: string): Error {
  return Object.assign(new Error(message), { code });
}
