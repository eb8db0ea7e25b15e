// EVAL, EVALSHA and SCRIPT. A script is a command for one key: it runs on that key's cell, and again after a conflict.

import { createHash } from "node:crypto";
import type { Environment } from "../transport/host/environment.js";
import { Cell, type Run } from "./core/cell.js";
import {
  checkArity,
  KEY_COMMANDS,
  type Part,
  type Plan,
  partOf,
  planOf,
} from "./core/key-commands.js";
import { LIMITS } from "./core/limits.js";
import { databaseOf, indexOf } from "./core/numbers.js";
import { SEE_GUIDE, shownName } from "./core/refused-commands.js";
import {
  caught,
  ErrorReply,
  fail,
  OK,
  pongOf,
  Refusal,
  type Reply,
  timeReply,
} from "./core/replies.js";
import { checkValueSize } from "./core/value-size.js";
import { type Attempt, LuaRunner, Script } from "./lua-runner.js";

type Place = Pick<Part, "database" | "key">;

/** The memory that a remembered script takes in addition to its source. */
const SCRIPT_BYTES = 300;
/** Pseudo-commands that the Lua prelude calls to make the server refuse the running script. */
const PRELUDE_REFUSALS = new Map<string, [kind: string, advice: string]>([
  ["resp3", ["a script that uses the types of RESP3", "use the replies of RESP2"]],
  [
    "width",
    ["a script that passes an integer of over 32 bits to a library", "use a double, or %d"],
  ],
  ["depth", ["a script's reply with over 50 levels", "return it with cjson.encode"]],
]);

export class Scripts {
  readonly #runner: LuaRunner;
  readonly #environment: Environment;
  /** The scripts by their SHA-1, oldest first. */
  readonly #scripts = new Map<string, Script>();
  #bytes = 0;

  constructor(enginePath: URL | string, environment: Environment) {
    this.#runner = new LuaRunner(enginePath, environment);
    this.#environment = environment;
  }

  has(sha: string): boolean {
    return this.#scripts.has(sha.toLowerCase());
  }

  flush(): void {
    this.#scripts.clear();
    this.#bytes = 0;
  }

  /** Remembers a script, and returns its SHA-1. */
  load(source: string): string {
    const sha = shaOf(source);
    if (this.#scripts.has(sha)) return sha;
    checkValueSize(source.length);
    if (source.startsWith("#!")) throw new Refusal("a script with a #! line", "remove that line");
    // Copy the source, because a slice would keep the whole input alive.
    const script = new Script(Buffer.from(source, "latin1").toString("latin1"));
    const problem = this.#runner.check(script);
    if (problem instanceof ErrorReply) throw problem;
    this.#scripts.set(sha, script);
    this.#bytes += SCRIPT_BYTES + source.length;
    for (const [oldSha, old] of this.#scripts) {
      if (this.#bytes <= LIMITS.scriptBytes) break;
      this.#scripts.delete(oldSha);
      this.#bytes -= SCRIPT_BYTES + old.source.length;
    }
    return sha;
  }

  /** Whether the call declares one key, and its script has run at this agent and was never refused. */
  isTrusted([, given = "", count]: readonly string[], isSha: boolean): boolean {
    if (count !== "1") return false;
    return this.#scripts.get(isSha ? given.toLowerCase() : shaOf(given))?.record === "accepted";
  }

  /** Plans EVAL, or with `isSha` EVALSHA. */
  plan(
    database: number,
    [, given = "", count = "", ...words]: readonly string[],
    isSha: boolean,
  ): Plan {
    if (isSha && given.length !== 40) failUnknown();
    const keyCount = indexOf(count);
    if (keyCount > words.length) fail("Number of keys can't be greater than number of args");
    if (keyCount < 0) fail("Number of keys can't be negative");
    const script =
      this.#scripts.get(isSha ? given.toLowerCase() : this.load(given)) ?? failUnknown();
    const evaluate = (run: ScriptRun): Reply => {
      const reply = caught(() => this.#runner.run(script, keyCount, words, run));
      const refusal = run.refusal ?? (reply instanceof Refusal ? reply : undefined);
      if (refusal !== undefined) run.reset();
      return refusal ?? reply;
    };
    let place: Place | undefined = { database, key: words[0] ?? "" };
    if (keyCount !== 1 || !script.usesFirstKey) {
      // Find the script's key with a trial run. No stored value can affect which key a script touches first.
      const { random } = this.#environment;
      const cell = new Cell(
        undefined,
        undefined,
        Math.round(this.#environment.wallClockMs()),
        random,
      );
      const trial = new ScriptRun(database, cell, undefined);
      const reply = evaluate(trial);
      const isFirstKey = keyCount === 1 && trial.firstPlace?.key === place.key;
      script.usesFirstKey = isFirstKey && !script.maySelect;
      place = trial.firstPlace;
      if (place === undefined) return { parts: [], combine: () => reply };
    }
    const run: Run = (cell) => {
      const reply = evaluate(new ScriptRun(database, cell, place));
      if (script.record !== "refused")
        script.record = reply instanceof Refusal ? "refused" : "accepted";
      return reply;
    };
    const isDoubtful = keyCount !== 1 || script.record !== "accepted";
    const command = { arity: 2, isRead: false, isDoubtful, run };
    return planOf(partOf(place.database, place.key, command));
  }
}

function shaOf(source: string): string {
  return createHash("sha1").update(source, "latin1").digest("hex");
}

function failUnknown(): never {
  throw new ErrorReply("NOSCRIPT No matching script. Please use EVAL.");
}

/** Answers the commands of one run of a script, which may touch only the key at `place`. */
class ScriptRun implements Attempt {
  /** Once set, all later commands fail, and the run is refused even if the script catches the error. */
  refusal: Refusal | undefined;
  firstPlace: Place | undefined;
  readonly #cell: Cell;
  readonly #place: Place | undefined;
  readonly #firstDatabase: number;
  readonly #undo: () => void;
  #database: number;

  constructor(database: number, cell: Cell, place: Place | undefined) {
    this.#firstDatabase = database;
    this.#database = database;
    this.#cell = cell;
    this.#place = place;
    this.#undo = cell.checkpoint();
  }

  reset(): void {
    this.#undo();
    this.#database = this.#firstDatabase;
    this.refusal = undefined;
  }

  readonly onCall = (words: string[]): Reply => {
    const reply = this.refusal ?? caught(() => this.#run(words));
    if (reply instanceof Refusal) this.refusal = reply;
    return reply;
  };

  #run(words: string[]): Reply {
    const name = words[0]?.toLowerCase() ?? fail("Please specify at least one argument");
    const command = KEY_COMMANDS.get(name);
    if (command === undefined) return this.#runWithoutKey(name, words);
    checkArity(name, command.arity, words);
    const { parts, combine } = command.plan(this.#database, words);
    return combine(parts.map((part) => this.#runPart(part)));
  }

  #runPart(part: Part): Reply {
    this.firstPlace ??= part;
    if (part.key === this.#place?.key && part.database === this.#place.database)
      return part.command.run(this.#cell, part.args);
    throw new Refusal("a script that touches a second key", "keep the data in one hash");
  }

  #runWithoutKey(name: string, words: string[]): Reply {
    const [, first = ""] = words;
    if (name === "ping") return pongOf(words);
    if (name === "time" || name === "echo" || name === "select")
      checkArity(name, name === "time" ? 1 : 2, words);
    if (name === "time") return timeReply(Number(this.#cell.nowMs));
    if (name === "echo") return first;
    if (name === "select") {
      this.#database = databaseOf(first);
      return OK;
    }
    const [kind, advice] = PRELUDE_REFUSALS.get(name) ?? [
      `a script that calls ${shownName(name)}`,
      `a script may call the commands for one key, and ${SEE_GUIDE}`,
    ];
    throw new Refusal(kind, advice);
  }
}
