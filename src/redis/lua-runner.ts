// Runs scripts in a Lua engine under a time limit, and replaces the engine after a script has broken it.

import { readFileSync } from "node:fs";
import { createContext, Script as VmScript } from "node:vm";
import { thrownCode, thrownText } from "../base/core/thrown.js";
import type { Environment } from "../transport/host/environment.js";
import { LIMITS } from "./core/limits.js";
import { Refusal, type Reply } from "./core/replies.js";
import { compileEngine, LuaEngine } from "./lua-engine.js";
import { CHANGED_TABLES, CHECK_SCRIPT, PRELUDE, RUN_SCRIPT } from "./lua-prelude.js";

/**
 * Enforcing the time limit costs a thread for each run, so only scripts with one of these words get it. Any other
 * script has no loop, and calls only library functions whose running time is bounded by the size of their input.
 */
const MAY_RUN_LONG = /\b(while|for|repeat|function|load\w*|g?find|g?match|gsub|rep)\b/;
/**
 * A script that timed out is refused for `ms`, so that retries cannot block the agent. During that ban, any script that
 * has never finished gets only `shareForNewScripts` of the time limit. It may be the same loop with other literals.
 */
const BAN = { ms: 5_000, shareForNewScripts: 0.1 };
const CALL_TASK = new VmScript("task()");

export class Script {
  readonly source: string;
  readonly mayRunLong: boolean;
  /** Whether the script may change its database, so that a declared key does not tell which key it touches. */
  readonly maySelect: boolean;
  /** Whether a trial run has shown that the script touches the one key that it declares. */
  usesFirstKey = false;
  /** Whether the server has accepted or refused this script's runs on a key. The state "refused" is permanent. */
  record: "untried" | "accepted" | "refused" = "untried";
  hasFinished = false;
  bannedUntilMs = Number.NEGATIVE_INFINITY;

  constructor(source: string) {
    this.source = source;
    this.mayRunLong = MAY_RUN_LONG.test(source);
    this.maySelect = /['"[]select['"\]]/i.test(source);
  }
}

/** One run of a script. */
export interface Attempt {
  /** Answers a command of the script. It must not throw. */
  onCall(words: string[]): Reply;
  /** Undoes the commands so far, because the script will run again. */
  reset(): void;
}

export class LuaRunner {
  readonly #enginePath: URL | string;
  readonly #environment: Environment;
  #bannedUntilMs = Number.NEGATIVE_INFINITY;
  #module: object | undefined;
  #engine: LuaEngine | undefined;
  #sandbox: { task?: () => Reply } | undefined;

  constructor(enginePath: URL | string, environment: Environment) {
    this.#enginePath = enginePath;
    this.#environment = environment;
  }

  /** Returns the script's syntax error, or null. */
  check({ source }: Script): Reply {
    return this.#withEngine((engine) => engine.run(CHECK_SCRIPT, 0, [source], () => null));
  }

  /** @throws Refusal if the script passes a limit. */
  run(script: Script, keyCount: number, words: readonly string[], attempt: Attempt): Reply {
    const all = [...words, script.source];
    const task = (engine: LuaEngine): Reply =>
      engine.run(RUN_SCRIPT, keyCount, all, attempt.onCall);
    if (!script.mayRunLong) return this.#withEngine(task);
    for (
      let now = this.#environment.now();
      now >= script.bannedUntilMs;
      now = this.#environment.now()
    ) {
      const isSuspect = !script.hasFinished && now < this.#bannedUntilMs;
      const limitMs = LIMITS.scriptMs * (isSuspect ? BAN.shareForNewScripts : 1);
      const start = process.cpuUsage();
      const reply = this.#withEngine((engine) => this.#within(limitMs, () => task(engine)));
      if (reply !== undefined) {
        script.hasFinished = true;
        return reply;
      }
      attempt.reset();
      // If the process got little CPU time, it was paused or starved, and the script is not to blame.
      const { user, system } = process.cpuUsage(start);
      if ((user + system) / 1_000 < limitMs / 5) continue;
      script.bannedUntilMs = this.#environment.now() + BAN.ms;
      this.#bannedUntilMs = script.bannedUntilMs;
    }
    const kind = `a script that runs for over ${LIMITS.scriptMs} ms`;
    throw new Refusal(kind, "look for an endless loop, or let it do less");
  }

  /** Returns undefined if the time ran out. */
  #within(limitMs: number, task: () => Reply): Reply | undefined {
    this.#sandbox ??= createContext();
    this.#sandbox.task = task;
    try {
      return CALL_TASK.runInContext(this.#sandbox, { timeout: limitMs });
    } catch (error) {
      if (thrownCode(error) !== "ERR_SCRIPT_EXECUTION_TIMEOUT") throw error;
      this.#engine = undefined;
      return undefined;
    }
  }

  #withEngine<Result>(use: (engine: LuaEngine) => Result): Result {
    try {
      this.#engine ??= this.#newEngine();
      return use(this.#engine);
    } catch (error) {
      this.#engine = undefined;
      throw error instanceof Refusal ? error : crashRefusal(error);
    }
  }

  #newEngine(): LuaEngine {
    this.#module ??= compileEngine(readFileSync(this.#enginePath));
    const engine = new LuaEngine(this.#module);
    const seed = String(Math.floor(this.#environment.random() * 2 ** 31));
    engine.patch(CHANGED_TABLES, PRELUDE, [seed]);
    return engine;
  }
}

function crashRefusal(error: unknown): Refusal {
  return new Refusal("a script that crashes the Lua engine", `simplify it (${thrownText(error)})`);
}
