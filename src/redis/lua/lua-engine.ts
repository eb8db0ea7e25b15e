// One instance of lua-redis-wasm, which is Redis's own Lua 5.1 compiled to WebAssembly.
//
// This file calls the module's binary interface itself. The package's JavaScript can only start an engine
// asynchronously, but a stopped script's successors in the same batch need a new engine at once. It also gives the C
// code a small stack, which overflows into the engine's data without an error.

import { createHash } from "node:crypto";
import { doubleText } from "../core/double-text.js";
import type { MemoryLimits } from "../core/limits.js";
import { doubleOf } from "../core/numbers.js";
import { ErrorReply, Refusal, type Reply } from "../core/replies.js";
import type { ScriptCall } from "../core/script-engine.js";
import { Paused } from "../core/steps.js";
import { byteLengthOfWords, LuaMemory, type MemoryExports } from "./lua-memory.js";
import { HOST_COMMAND, PRELUDE_REFUSALS } from "./lua-prelude.js";
import { printInteger } from "./print-integer.js";

const STACK_BYTES = 8 * 1_048_576;
/**
 * The engine's step limit, set too high to be reached, because a script could catch its error. The time limit applies
 * instead.
 */
const MAX_STEPS = 2 ** 32 - 1;
/** The position of the field `readonly` in the C structure of a table. */
const READ_ONLY_OFFSET = 8;
const CRASHED = new Refusal("a script that crashes the Lua engine", "simplify it");

export type LuaCall = Omit<ScriptCall, "script">;

export const WITHOUT_COMMANDS = { keyCount: 0, onCall: () => null, isTurnOver: () => false };

type Evaluate<Result> = (...pointersAndLengths: number[]) => Result;

interface Exports extends MemoryExports {
  __wasm_call_ctors(): void;
  _emscripten_stack_restore(pointer: number): void;
  set_compat(flags: number): void;
  set_limits(steps: number, replyBytes: number, argumentBytes: number): void;
  init(): number;
  free_mem(pointer: number): void;
  readonly eval_with_args: Evaluate<void>;
}

/** The part of the global `WebAssembly` that is used here. TypeScript declares it only for browsers. */
declare const WebAssembly: {
  Module: (new (bytes: Uint8Array) => object) & { imports(module: object): { name: string }[] };
  Instance: new (module: object, imports: object) => { readonly exports: Exports };
  Suspending: new (wait: () => Promise<void>) => object;
  promising(run: Evaluate<void>): Evaluate<Promise<void>>;
};

export function compileEngine(bytes: Uint8Array): object {
  return new WebAssembly.Module(bytes);
}

export class LuaEngine {
  readonly #exports: Exports;
  readonly #evaluate: Evaluate<Promise<void>>;
  readonly #memory: LuaMemory;
  /** The call that has begun, and has not returned its reply. */
  #call: LuaCall | undefined;
  /** Whether the stack may be suspended, which it cannot while the host allocates. */
  #mayPause = false;
  /** Lets the paused script go on. */
  #wake: (() => void) | undefined;
  /** What has stopped the script. The promise of its call tells that only later. */
  #failure: unknown;
  /** The rest of a command that has paused. */
  #unfinished: Paused<Reply> | undefined;
  /** The parts of a long command so far. */
  #longCommand: string[] = [];

  constructor(module: object, limits: MemoryLimits) {
    const imports = this.#imports();
    const unsupported = this.#guarded(() => {
      throw CRASHED;
    });
    for (const { name } of WebAssembly.Module.imports(module)) imports[name] ??= unsupported;
    const { exports } = new WebAssembly.Instance(module, {
      env: imports,
      wasi_snapshot_preview1: imports,
    });
    this.#exports = exports;
    this.#evaluate = WebAssembly.promising(exports.eval_with_args);
    this.#memory = new LuaMemory(exports, limits);
    exports.__wasm_call_ctors();
    exports._emscripten_stack_restore((exports.alloc(STACK_BYTES) + STACK_BYTES) & ~15);
    exports.set_limits(MAX_STEPS, 0, 0);
    exports.set_compat(0);
    exports.init();
  }

  /** Memory never shrinks, so a script that has needed more leaves none of its garbage to the next. */
  get isReusable(): boolean {
    return this.#call === undefined && this.#failure === undefined && !this.#memory.hasGrown;
  }

  get memoryBytes(): number {
    return this.#memory.bytes.length;
  }

  /** Whether the script has paused within a command. */
  get isInCommand(): boolean {
    return this.#unfinished !== undefined;
  }

  /** Runs Lua code that may change the named tables, and then locks them. The engine has no call for that, so this sets their flags. */
  patch(tables: readonly string[], code: string, words: readonly string[]): void {
    const run = (text: string): unknown => this.run(text, { ...WITHOUT_COMMANDS, words });
    const addressOf = (name: string): number =>
      Number(String(run(`return tostring(${name})`)).slice("table: ".length));
    const flags = tables.map((name) => addressOf(name) + READ_ONLY_OFFSET);
    for (const flag of flags) this.#memory.bytes[flag] = 0;
    const problem = run(code);
    if (problem instanceof ErrorReply) throw problem;
    for (const flag of flags) this.#memory.bytes[flag] = 1;
  }

  /** Runs Lua code. If this throws, the engine is not reusable. */
  run(code: string, call: LuaCall): Reply | Paused<Reply> {
    const memory = this.#memory;
    this.#call = call;
    const wordBytes = byteLengthOfWords(call.words);
    const result = this.#exports.alloc(8 + code.length + wordBytes);
    const codeAt = result + 8;
    const wordsAt = codeAt + code.length;
    memory.bytes.writeUInt32LE(0, result);
    memory.bytes.write(code, codeAt, "latin1");
    memory.writeWords(wordsAt, call.words);
    memory.protocol = 2;
    this.#mayPause = true;
    const ended = this.#evaluate(result, codeAt, code.length, wordsAt, wordBytes, call.keyCount);
    if (this.#hasEnded(result)) return this.#takeReply(result);
    ended.catch(() => this.stop());
    if (this.#wake === undefined) this.stop();
    return this.#outcomeOf(result);
  }

  /** Ends a script that is about to go on. */
  stop(): void {
    this.#failure ??= CRASHED;
  }

  #hasEnded(result: number): boolean {
    return this.#memory.bytes.readUInt32LE(result) !== 0;
  }

  #outcomeOf(result: number): Reply | Paused<Reply> {
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#hasEnded(result)) return this.#takeReply(result);
    return new Paused(() => {
      this.#wake?.();
      this.#wake = undefined;
      return this.#outcomeOf(result);
    });
  }

  #takeReply(result: number): Reply {
    const { bytes } = this.#memory;
    const replyAt = bytes.readUInt32LE(result);
    const reply = this.#memory.readReply(replyAt, bytes.readUInt32LE(result + 4));
    this.#mayPause = false;
    this.#exports.free_mem(replyAt);
    this.#exports.free_mem(result);
    this.#call = undefined;
    this.#longCommand = [];
    return reply;
  }

  /** scripts/build/lua-engine.ts adds the first three. */
  #imports(): Record<string, object> {
    return {
      host_tick: (): boolean => this.#mayPause && (this.#call as LuaCall).isTurnOver(),
      host_command: this.#guarded((result, wordsAt) => {
        const reply = this.#unfinished ? this.#unfinished.resume() : this.#answer(wordsAt);
        this.#unfinished = reply instanceof Paused ? reply : undefined;
        if (!(reply instanceof Paused)) this.#memory.writeReply(result, reply);
        return this.isInCommand;
      }),
      host_pause: new WebAssembly.Suspending(
        () =>
          new Promise((resolve) => {
            this.#wake = resolve;
          }),
      ),
      host_redis_log: () => {},
      host_redis_setresp: () => {},
      host_redis_props: (result: number) => void this.#memory.bytes.fill(0, result, result + 8),
      host_sha1hex: this.#guarded((result, at, length) => {
        const hash = createHash("sha1").update(this.#memory.bytes.subarray(at, at + length));
        const start = this.#memory.allocateResult(result, 40);
        this.#memory.bytes.write(hash.digest("hex"), start, "latin1");
      }),
      emscripten_resize_heap: this.#guarded((length) => {
        this.#memory.growTo(length >>> 0);
        return true;
      }),
    };
  }

  /** Wraps an import that may allocate or throw. */
  #guarded(run: (a: number, b: number, c: number) => unknown): typeof run {
    return (a, b, c) => {
      const mayPause = this.#mayPause;
      this.#mayPause = false;
      try {
        if (this.#failure !== undefined) throw this.#failure;
        return run(a, b, c);
      } catch (error) {
        this.#failure = error;
        throw error;
      } finally {
        this.#mayPause = mayPause;
      }
    };
  }

  #answer(wordsAt: number): Reply | Paused<Reply> {
    const memory = this.#memory;
    const { onCall } = this.#call as LuaCall;
    const words = memory.readWords(wordsAt);
    switch (words[0]) {
      case HOST_COMMAND.refuse:
        throw PRELUDE_REFUSALS.get(words[1] ?? "") ?? CRASHED;
      case HOST_COMMAND.printNumber:
        return doubleText(doubleOf(words[1] ?? ""));
      case HOST_COMMAND.printInteger:
        return printInteger(words.slice(1));
      case HOST_COMMAND.clock: {
        const { user, system } = process.cpuUsage();
        return String((user + system) / 1e6);
      }
      case HOST_COMMAND.setProtocol:
        memory.protocol = words[1] === "3" ? 3 : 2;
        return null;
      case HOST_COMMAND.addWords:
        this.#longCommand = this.#longCommand.concat(words.slice(1));
        return null;
      case HOST_COMMAND.runWords:
        return onCall(this.#longCommand.splice(0), memory.protocol);
      default:
        return onCall(words, memory.protocol);
    }
  }
}
