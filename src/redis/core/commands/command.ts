// The type of a command that runs at the primary, and of a blocking command's result.

import type { CommandName } from "../command-records.js";
import type { Reply } from "../replies.js";
import { Paused, type Steps } from "../steps.js";
import type { Session } from "./session.js";

/** The words after the command's name. The first five are typed as present, so use only as many as the arity requires. */
export type Args = readonly [string, string, string, string, string, ...string[]];

/**
 * Runs a command, or throws an `ErrorReply`. As in Redis, an error rolls nothing back, so a command must validate before
 * it writes.
 */
export type Run = (db: Session, args: Args) => Reply | Blocked | Paused<Reply>;

/** A subcommand is named as in `xgroup|create`, and gets the words after both names. */
export type Commands = { readonly [Name in CommandName]?: Run };

/** Wraps long-running work as a command, which pauses whenever the primary has used up its time slice. */
export function inSteps(start: (db: Session, args: Args) => Steps<Reply>): Run {
  return (db, args) => advance(db, start(db, args));
}

function advance(db: Session, steps: Steps<Reply>): Reply | Paused<Reply> {
  for (;;) {
    const { done, value } = steps.next();
    if (done) return value;
    if (db.host.isTurnOver()) return new Paused(() => advance(db, steps));
  }
}

export interface Wait {
  readonly keys: readonly string[];
  /** The key to which the command moves its item. */
  readonly target?: string;
  /** 0 means for ever. When it has passed, the client gets a null array. */
  readonly timeoutMs: number;
  /**
   * The name of the waiting line. Clients in the same line for a key compete for its items, and are woken in their
   * order of arrival. Undefined if the command consumes nothing, as with XREAD.
   */
  readonly line: string | undefined;
  /**
   * Returns how many waiting clients the key can serve now: 0 for none, and Infinity for all. It must have no side
   * effects, and must not throw. It is called later with another session, which has the same database.
   */
  readonly supply: (db: Session, key: string) => number;
  /** The words of the command that the woken client sends, if they differ from the first attempt's. */
  readonly retry?: readonly string[];
  /** The reply within a transaction or a script, where no command blocks. Default: a null array. */
  readonly atOnce?: Reply;
}

/** The result of a command that has found nothing, and has changed nothing that a later attempt would repeat. */
export class Blocked {
  readonly wait: Wait;

  constructor(wait: Wait) {
    this.wait = wait;
  }
}
