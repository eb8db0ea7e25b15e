// Runs scripts in a Lua engine under a time limit, and replaces the engine after a script has broken it.

import { createHash, randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { setLatest } from "../../base/core/collections/latest-entries.js";
import type { Environment } from "../../transport/host/environment.js";
import { LIMITS, type MemoryLimits } from "../core/limits.js";
import { detached, pack } from "../core/packing.js";
import { ErrorReply, Refusal, type Reply } from "../core/replies.js";
import type { Script, ScriptCall, ScriptEngine } from "../core/script-engine.js";
import { Paused } from "../core/steps.js";
import { compileEngine, type LuaCall, LuaEngine, WITHOUT_COMMANDS } from "./lua-engine.js";
import {
  ADDED_TABLES,
  CHANGED_TABLES,
  callOf,
  type HostFunction,
  LOAD_PRELUDE,
  PRELUDE,
  UNKNOWN_LINE,
} from "./lua-prelude.js";
import { ScriptClock } from "./script-clock.js";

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

export class LuaRunner implements ScriptEngine {
  readonly #enginePath: URL | string;
  readonly #environment: Environment;
  readonly #limits: MemoryLimits;
  readonly #bans = new Map<string, { readonly untilMs: number; readonly refusal: Refusal }>();
  readonly #secret = randomBytes(8).toString("hex");
  #module: object | undefined;
  #engine: LuaEngine | undefined;
  readonly #compiled = new Set<string>();
  #compiledBytes = 0;

  constructor(enginePath: URL | string, environment: Environment, limits: MemoryLimits) {
    this.#enginePath = enginePath;
    this.#environment = environment;
    this.#limits = limits;
  }

  get memoryBytes(): number {
    return this.#engine?.memoryBytes ?? 0;
  }

  shaOf(source: string): string {
    return createHash("sha1").update(source, "latin1").digest("hex");
  }

  compile({ sha, source }: Script): ErrorReply | undefined {
    if (this.#engine?.isReusable !== true) this.#replaceEngine();
    if (this.#compiled.has(sha)) return undefined;
    if (this.#compiledBytes > COMPILED_BYTES) {
      this.#use("forget", { ...WITHOUT_COMMANDS, words: [] });
      this.#forgetCompiled();
    }
    const problem = this.#use("compile", {
      ...WITHOUT_COMMANDS,
      words: [sha, withoutShebang(source)],
    });
    if (problem instanceof ErrorReply) return problem;
    this.#compiled.add(detached(sha));
    this.#compiledBytes += source.length + 100;
    return undefined;
  }

  run(call: ScriptCall): Reply | Paused<Reply> {
    const { script, keyCount, isTurnOver } = call;
    this.#checkBans(call);
    const problem = this.compile(script);
    if (problem !== undefined) return problem;
    const clock = new ScriptClock();
    let hasCalled = false;
    const onCall: LuaCall["onCall"] = (words, protocol) => {
      hasCalled = true;
      return call.onCall(words, protocol);
    };
    const afterTurn = (result: Reply | Paused<Reply>): Reply | Paused<Reply> => {
      if (result instanceof ErrorReply) return withLine(result, script);
      if (!(result instanceof Paused)) return result;
      clock.onPause(hasCalled || this.#engine?.isInCommand === true);
      hasCalled = false;
      if (clock.idleMs > LIMITS.scriptMs) throw this.#ban(script.sha, TOO_LONG);
      // A busy machine lengthens the limit, but the other clients must not wait many times as long.
      const usedMs = Math.max(clock.cpuMs, clock.elapsedMs / 2);
      if (usedMs > LIMITS.pausingScriptMs) throw this.#ban(nameWithKeys(call), TOO_MUCH);
      return new Paused(() => afterTurn(result.resume()));
    };
    const words = [...call.words, script.sha];
    return afterTurn(this.#use("run", { keyCount, words, onCall, isTurnOver }));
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

  #use(name: HostFunction, call: LuaCall): Reply | Paused<Reply> {
    return (this.#engine as LuaEngine).run(callOf(name, this.#secret), call);
  }

  #forgetCompiled(): void {
    this.#compiled.clear();
    this.#compiledBytes = 0;
  }

  #replaceEngine(): void {
    this.#engine?.stop();
    this.#engine = undefined;
    this.#forgetCompiled();
    this.#module ??= compileEngine(readFileSync(this.#enginePath));
    const engine = new LuaEngine(this.#module, this.#limits);
    const seed = String(Math.floor(this.#environment.random() * 2 ** 31));
    engine.patch(CHANGED_TABLES, LOAD_PRELUDE, [PRELUDE, seed, this.#secret]);
    engine.patch(ADDED_TABLES, "", []);
    this.#engine = engine;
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
