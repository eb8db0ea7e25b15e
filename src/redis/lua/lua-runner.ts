// Runs scripts in a Lua engine under a time limit, and replaces the engine after a script has broken it.

import { createHash, randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { setLatest } from "../../base/core/collections/latest-entries.js";
import { thrownText } from "../../base/core/thrown.js";
import type { Environment } from "../../transport/host/environment.js";
import { LIMITS } from "../core/limits.js";
import { detached, pack } from "../core/packing.js";
import { ErrorReply, type Protocol, Refusal, type Reply } from "../core/replies.js";
import {
  NeedsPauses,
  type OnCall,
  type Script,
  type ScriptCall,
  type ScriptEngine,
} from "../core/script-engine.js";
import { Paused } from "../core/steps.js";
import { compileEngine, LuaEngine } from "./lua-engine.js";
import {
  CHANGED_TABLES,
  callOf,
  type HostFunction,
  LOAD_PRELUDE,
  PRELUDE,
  SHOULD_PAUSE,
  UNFINISHED,
  UNKNOWN_LINE,
} from "./lua-prelude.js";
import { TimeLimit } from "./time-limit.js";

/** A stopped script is refused for this long without running, so that its retries cannot block the primary. */
const BAN = { ms: 5_000, scripts: 1_000 };
/** The engine forgets its compiled scripts when their sources are this long. */
const COMPILED_BYTES = 2_000_000;
const TOO_LONG = new Refusal(
  `a script that runs for over ${LIMITS.scriptMs} ms`,
  "look for an endless loop, or let it do less",
);
const TOO_MUCH = new Refusal(
  `a script that calls commands for over ${LIMITS.pausingScriptMs} ms`,
  "look for an endless loop, or let it handle fewer items",
);

/** A script's run until it ends or pauses. */
interface Turn {
  readonly call: ScriptCall;
  limit: TimeLimit;
  hasCalled: boolean;
  /** Whether the script should pause before its next command. */
  isDue: boolean;
  /** The rest of a command that has paused. */
  unfinished: Paused<Reply> | undefined;
}

export class LuaRunner implements ScriptEngine {
  readonly #enginePath: URL | string;
  readonly #environment: Environment;
  readonly #bans = new Map<string, { readonly untilMs: number; readonly refusal: Refusal }>();
  readonly #secret = randomBytes(8).toString("hex");
  #module: object | undefined;
  #engine: LuaEngine | undefined;
  readonly #compiled = new Set<string>();
  #compiledBytes = 0;
  #turn: Turn | undefined;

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
      this.#use("forget", 0, [], noCalls);
      this.#forgetCompiled();
    }
    const problem = this.#use("compile", 0, [sha, withoutShebang(source)], noCalls);
    if (problem instanceof ErrorReply) return problem;
    this.#compiled.add(detached(sha));
    this.#compiledBytes += source.length + 100;
    return undefined;
  }

  run(call: ScriptCall): Reply | Paused<Reply> {
    const { script, wantsPause, words } = call;
    this.#checkBans(call);
    const problem = this.compile(script);
    if (problem !== undefined) return problem;
    if (wantsPause === undefined) return this.#runTurn(call, "run", [...words, script.sha]);
    const all = [...words, script.sha, withoutShebang(script.source)];
    return this.#runTurn(call, "start", all, new TimeLimit(LIMITS.pausingScriptMs));
  }

  #runTurn(
    call: ScriptCall,
    name: HostFunction,
    words: readonly string[],
    wholeLimit?: TimeLimit,
    unfinished?: Paused<Reply>,
  ): Reply | Paused<Reply> {
    const limit = new TimeLimit(LIMITS.scriptMs);
    const turn: Turn = { call, limit, hasCalled: false, isDue: false, unfinished };
    let isPaused = false;
    this.#turn = turn;
    const reply = this.#use(name, call.keyCount, words, (command, protocol) => {
      turn.hasCalled = true;
      if (command[0] !== SHOULD_PAUSE) return this.#answer(turn, command, protocol);
      isPaused = turn.isDue && this.#engine?.canYield(command[1] ?? "") === true;
      return isPaused ? 1 : null;
    });
    if (!isPaused) return reply instanceof ErrorReply ? withLine(reply, call.script) : reply;
    if (wholeLimit?.isOver) throw this.#ban(nameWithKeys(call), TOO_MUCH);
    return new Paused(() => this.#runTurn(call, "resume", call.words, wholeLimit, turn.unfinished));
  }

  /** Runs a script's command, or goes on with the command that has paused. */
  #answer(turn: Turn, command: string[], protocol: Protocol): Reply {
    const { call, unfinished } = turn;
    const result = unfinished === undefined ? call.onCall(command, protocol) : unfinished.resume();
    if (result instanceof Paused && call.wantsPause === undefined) throw new NeedsPauses();
    turn.unfinished = result instanceof Paused ? result : undefined;
    if (!turn.isDue && call.wantsPause?.() === true) {
      // Restart the time limit. A slow command may have used it up, and the script can pause only at its next command.
      turn.isDue = true;
      turn.limit = new TimeLimit(LIMITS.scriptMs);
    }
    return result instanceof Paused ? { type: "status", text: UNFINISHED } : result;
  }

  #checkTime(): void {
    if (!this.#turn?.limit.isOver) return;
    const { call, hasCalled } = this.#turn;
    if (call.wantsPause === undefined && hasCalled) throw new NeedsPauses();
    throw this.#ban(call.script.sha, TOO_LONG);
  }

  #ban(name: string, refusal: Refusal): Refusal {
    const untilMs = this.#environment.now() + BAN.ms;
    setLatest(this.#bans, detached(name), { untilMs, refusal }, BAN.scripts);
    return refusal;
  }

  #checkBans(call: ScriptCall): void {
    if (this.#bans.size === 0) return;
    for (const [name, { untilMs }] of this.#bans) {
      if (untilMs > this.#environment.now()) break;
      this.#bans.delete(name);
    }
    const ban = this.#bans.get(call.script.sha) ?? this.#bans.get(nameWithKeys(call));
    if (ban !== undefined) throw ban.refusal;
  }

  #use(name: HostFunction, keyCount: number, words: readonly string[], onCall: OnCall): Reply {
    try {
      this.#engine ??= this.#newEngine();
      return this.#engine.run(callOf(name, this.#secret), keyCount, words, onCall);
    } catch (error) {
      this.#dropEngine();
      throw error instanceof Refusal || error instanceof NeedsPauses ? error : crashRefusal(error);
    } finally {
      this.#turn = undefined;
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
    const engine = new LuaEngine(this.#module, () => this.#checkTime());
    const seed = String(Math.floor(this.#environment.random() * 2 ** 31));
    engine.patch(CHANGED_TABLES, LOAD_PRELUDE, [PRELUDE, seed, this.#secret]);
    return engine;
  }
}

/**
 * Fills in an error's missing line number. Lua keeps no line for a tail call, so this guesses the first line that
 * returns a call's result.
 */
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

/** A blank line takes the place of `#!lua`, so that errors name the right lines. */
function withoutShebang(source: string): string {
  return source.replace(/^#!.*/, "");
}

/**
 * Identifies a script together with its keys, for a ban. A script that is too slow for these keys may be fast for
 * others, such as those of another queue.
 */
function nameWithKeys({ script, words, keyCount }: ScriptCall): string {
  return `${script.sha} ${pack(words.slice(0, keyCount)).slice(0, 1_000)}`;
}
