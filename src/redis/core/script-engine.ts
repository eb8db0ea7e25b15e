// What the primary needs to run Lua scripts.

import type { ErrorReply, Protocol, Reply } from "./replies.js";
import type { Paused } from "./steps.js";

export interface Script {
  /** The SHA-1 of the source, in hexadecimal. */
  readonly sha: string;
  readonly source: string;
}

export interface ScriptCall {
  readonly script: Script;
  readonly keyCount: number;
  /** The keys, and then the arguments. */
  readonly words: readonly string[];
  /** Answers a command. `protocol` is the one that the script has chosen with `redis.setresp`. */
  readonly onCall: (words: string[], protocol: Protocol) => Reply | Paused<Reply>;
  /** Returns whether the script should pause now. */
  readonly isTurnOver: () => boolean;
}

export interface ScriptEngine {
  shaOf(source: string): string;
  /** Returns the script's syntax error, if it has one. */
  compile(script: Script): ErrorReply | undefined;
  /**
   * If this throws, the script was stopped halfway. A script that has paused goes on in a microtask after each `resume`.
   *
   * @throws Refusal, or whatever `onCall` throws
   */
  run(call: ScriptCall): Reply | Paused<Reply>;
}
