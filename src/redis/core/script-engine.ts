// What the primary needs to run Lua scripts.

import type { ErrorReply, Protocol, Refusal, Reply } from "./replies.js";

export interface Script {
  /** The SHA-1 of the source, in hexadecimal. */
  readonly sha: string;
  readonly source: string;
}

/** Answers a script's command. `protocol` is the one that the script has chosen with `redis.setresp`. */
export type OnCall = (words: string[], protocol: Protocol) => Reply;

export interface ScriptEngine {
  shaOf(source: string): string;
  /** Returns the script's syntax error, if it has one. */
  compile(script: Script): ErrorReply | undefined;
  /** `words` are the keys and then the arguments. If this throws, the script was stopped at an unknown point. */
  run(script: Script, keyCount: number, words: readonly string[], onCall: OnCall): Reply;
  /**
   * Runs a task under the time limit for scripts.
   *
   * @throws ScriptStopped
   */
  within(task: () => void): void;
  /** Returns the refusal of the script that was stopped last, and refuses it for a while without running it. */
  stopped(): Refusal;
}

/** The time limit has stopped a task, at an unknown point. */
export class ScriptStopped extends Error {
  /** False if the process got too little CPU time, as in a pause, so that the task should get another try. */
  readonly isToBlame: boolean;

  constructor(isToBlame: boolean, options: ErrorOptions) {
    super("a script was stopped", options);
    this.isToBlame = isToBlame;
  }
}
