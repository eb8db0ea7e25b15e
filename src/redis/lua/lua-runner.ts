// Runs scripts in a Lua engine under a time limit, and replaces the engine after a script has broken it.

import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { createContext, Script as VmScript } from "node:vm";
import { setLatest } from "../../base/core/collections/latest-entries.js";
import { thrownCode, thrownText } from "../../base/core/thrown.js";
import type { Environment } from "../../transport/host/environment.js";
import { LIMITS } from "../core/limits.js";
import { detached } from "../core/packing.js";
import { ErrorReply, Refusal, type Reply } from "../core/replies.js";
import {
  type OnCall,
  type Script,
  type ScriptEngine,
  ScriptStopped,
} from "../core/script-engine.js";
import { compileEngine, LuaEngine } from "./lua-engine.js";
import {
  CHANGED_TABLES,
  COMPILE_SCRIPT,
  FORGET_SCRIPTS,
  LOAD_PRELUDE,
  PRELUDE,
  RUN_SCRIPT,
  UNKNOWN_LINE,
} from "./lua-prelude.js";

/** A stopped script is refused for this long without running, so that its retries cannot block the primary. */
const BAN = { ms: 5_000, scripts: 1_000 };
/** The limit covers a whole batch, whose last script begins within this time. */
const BATCH_MS = 25;
/** The engine forgets its compiled scripts when their sources are this long. */
const COMPILED_BYTES = 2_000_000;
const CALL_TASK = new VmScript("task()");

export class LuaRunner implements ScriptEngine {
  readonly #enginePath: URL | string;
  readonly #environment: Environment;
  readonly #bannedUntilMs = new Map<string, number>();
  #module: object | undefined;
  #engine: LuaEngine | undefined;
  readonly #compiled = new Set<string>();
  #compiledBytes = 0;
  #sandbox: { task?: () => void } | undefined;
  #latestSha = "";
  /** How much longer than the limit a task may take, because the last tries got too little CPU time. */
  #patience = 1;

  constructor(enginePath: URL | string, environment: Environment) {
    this.#enginePath = enginePath;
    this.#environment = environment;
  }

  shaOf(source: string): string {
    return createHash("sha1").update(source, "latin1").digest("hex");
  }

  compile({ sha, source }: Script): ErrorReply | undefined {
    if (this.#compiled.has(sha)) return undefined;
    if (this.#compiledBytes > COMPILED_BYTES) {
      this.#use(FORGET_SCRIPTS, 0, [], noCalls);
      this.#forgetCompiled();
    }
    // A blank line takes the place of `#!lua`, so that errors name the right lines.
    const problem = this.#use(COMPILE_SCRIPT, 0, [sha, source.replace(/^#!.*/, "")], noCalls);
    if (problem instanceof ErrorReply) return problem;
    this.#compiled.add(detached(sha));
    this.#compiledBytes += source.length + 100;
    return undefined;
  }

  run(script: Script, keyCount: number, words: readonly string[], onCall: OnCall): Reply {
    const { sha } = script;
    const untilMs = this.#bannedUntilMs.get(sha);
    if (untilMs !== undefined && this.#environment.now() < untilMs) throw tooLong();
    this.#latestSha = sha;
    const reply = this.compile(script) ?? this.#use(RUN_SCRIPT, keyCount, [...words, sha], onCall);
    return reply instanceof ErrorReply ? withLine(reply, script) : reply;
  }

  within(task: () => void): void {
    const limitMs = LIMITS.scriptMs + BATCH_MS;
    // The first start of the engine must not count against a script.
    this.#engine ??= this.#newEngine();
    this.#sandbox ??= createContext();
    this.#sandbox.task = task;
    const start = process.cpuUsage();
    try {
      CALL_TASK.runInContext(this.#sandbox, { timeout: limitMs * this.#patience });
      this.#patience = 1;
    } catch (error) {
      if (thrownCode(error) !== "ERR_SCRIPT_EXECUTION_TIMEOUT") throw error;
      this.#dropEngine();
      const { user, system } = process.cpuUsage(start);
      const isToBlame = (user + system) / 1_000 >= 0.8 * LIMITS.scriptMs;
      this.#patience = isToBlame ? 1 : 2 * this.#patience;
      throw new ScriptStopped(isToBlame, { cause: error });
    }
  }

  stopped(): Refusal {
    const untilMs = this.#environment.now() + BAN.ms;
    setLatest(this.#bannedUntilMs, detached(this.#latestSha), untilMs, BAN.scripts);
    return tooLong();
  }

  #use(code: string, keyCount: number, words: readonly string[], onCall: OnCall): Reply {
    try {
      this.#engine ??= this.#newEngine();
      return this.#engine.run(code, keyCount, words, onCall);
    } catch (error) {
      this.#dropEngine();
      throw error instanceof Refusal ? error : crashRefusal(error);
    }
  }

  #dropEngine(): void {
    this.#engine = undefined;
    this.#forgetCompiled();
  }

  #forgetCompiled(): void {
    this.#compiled.clear();
    this.#compiledBytes = 0;
  }

  #newEngine(): LuaEngine {
    this.#module ??= compileEngine(readFileSync(this.#enginePath));
    const engine = new LuaEngine(this.#module);
    const seed = String(Math.floor(this.#environment.random() * 2 ** 31));
    engine.patch(CHANGED_TABLES, LOAD_PRELUDE, [PRELUDE, seed]);
    return engine;
  }
}

/** Names the first line that returns a call's result, if the script has failed in such a line. */
function withLine(error: ErrorReply, { source }: Script): ErrorReply {
  if (!error.message.includes(UNKNOWN_LINE)) return error;
  const index = source.split("\n").findIndex((line) => /\breturn\s+[\w.]+\s*\(/.test(line));
  return new ErrorReply(error.message.replaceAll(UNKNOWN_LINE, `user_script:${index + 1}`));
}

function crashRefusal(error: unknown): Refusal {
  return new Refusal("a script that crashes the Lua engine", `simplify it (${thrownText(error)})`);
}

function noCalls(): Reply {
  return null;
}

function tooLong(): Refusal {
  const kind = `a script that runs for over ${LIMITS.scriptMs} ms`;
  return new Refusal(kind, "look for an endless loop, or let it do less");
}
