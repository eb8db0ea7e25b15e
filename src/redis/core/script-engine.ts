// What the primary needs to run Lua scripts.

import type { ErrorReply, Protocol, Reply } from "./replies.js";
import type { Paused } from "./steps.js";

export interface Script {
  /** The SHA-1 of the source, in hexadecimal. */
  readonly sha: string;
  readonly source: string;
}

/** Answers a script's command. `protocol` is the one that the script has chosen with `redis.setresp`. */
export type OnCall<Result = Reply> = (words: string[], protocol: Protocol) => Result;

export interface ScriptCall {
  readonly script: Script;
  readonly keyCount: number;
  /** The keys, and then the arguments. */
  readonly words: readonly string[];
  readonly onCall: OnCall<Reply | Paused<Reply>>;
  /**
   * Returns whether the script should pause now. It is set only for a script that has needed pauses before, because a
   * script that can pause runs more slowly.
   */
  readonly wantsPause: (() => boolean) | undefined;
}

export interface ScriptEngine {
  shaOf(source: string): string;
  /** Returns the script's syntax error, if it has one. */
  compile(script: Script): ErrorReply | undefined;
  /**
   * If this throws, the script was stopped halfway.
   *
   * @throws Refusal, NeedsPauses
   */
  run(call: ScriptCall): Reply | Paused<Reply>;
}

/** A script has run too long for one turn. It calls commands, so it should run again with pauses between them. */
export class NeedsPauses extends Error {}
