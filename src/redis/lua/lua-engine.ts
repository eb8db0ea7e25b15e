// One instance of lua-redis-wasm, which is Redis's own Lua 5.1 compiled to WebAssembly.
//
// This file calls the module's binary interface itself. The package's JavaScript can only start an engine
// asynchronously, but a stopped script's successors in the same batch need a new engine at once. It also gives the C
// code a small stack, which overflows into the engine's data without an error.

import { createHash } from "node:crypto";
import { doubleText } from "../core/double-text.js";
import { doubleOf, doubleReply } from "../core/numbers.js";
import {
  ErrorReply,
  isList,
  type Protocol,
  pairsOf,
  Refusal,
  type Reply,
} from "../core/replies.js";
import type { OnCall } from "../core/script-engine.js";
import { PRELUDE_REFUSALS, PRINT_NUMBER, REFUSE, SET_PROTOCOL } from "./lua-prelude.js";

const STACK_BYTES = 8 * 1_048_576;
/**
 * The engine's step limit, set too high to be reached, because a script could catch its error. The time limit applies
 * instead.
 */
const MAX_STEPS = 2 ** 32 - 1;
/** The tags of the binary interface. Each is followed by a length or a count of four bytes. */
const TAG = {
  null: 0,
  integer: 1,
  bulk: 2,
  array: 3,
  status: 4,
  error: 5,
  scriptError: 6,
  boolean: 7,
  double: 8,
  map: 9,
  set: 10,
} as const;
const HEAD_BYTES = 5;
const SHORT_TEXT = 40;
/** The position of the field `readonly` in the C structure of a table. */
const READ_ONLY_OFFSET = 8;
/** The positions of `nCcalls` and `baseCcalls` in the C structure of a coroutine. It can yield only if they are equal. */
const C_CALLS_OFFSETS = [52, 54] as const;
/** Thrown through the C code to carry out its `longjmp`, by which Lua raises errors. */
const LONG_JUMP = new Error("longjmp");

interface Exports {
  readonly memory: { readonly buffer: ArrayBuffer };
  readonly __indirect_function_table: { get(index: number): (a: number, b: number) => void };
  __wasm_call_ctors(): void;
  emscripten_stack_get_current(): number;
  _emscripten_stack_restore(pointer: number): void;
  setThrew(hasThrown: number, value: number): void;
  set_compat(flags: number): void;
  set_limits(steps: number, replyBytes: number, argumentBytes: number): void;
  init(): number;
  alloc(bytes: number): number;
  free_mem(pointer: number): void;
  eval_with_args(...pointersAndLengths: number[]): void;
}

/** The part of the global `WebAssembly` that is used here. TypeScript declares it only for browsers. */
declare const WebAssembly: {
  Module: (new (bytes: Uint8Array) => object) & { imports(module: object): { name: string }[] };
  Instance: new (module: object, imports: object) => { readonly exports: Exports };
};

export function compileEngine(bytes: Uint8Array): object {
  return new WebAssembly.Module(bytes);
}

export class LuaEngine {
  readonly #exports: Exports;
  /** The engine's memory, which never grows. */
  readonly #memory: Buffer;
  #onCall: OnCall = () => null;
  /** The protocol in which the running script gets its replies. */
  #protocol: Protocol = 2;
  /** The position of the next read or write in the memory. */
  #at = 0;

  /** `onTick` is called often while Lua code or a C function runs. It may throw, which stops the script. */
  constructor(module: object, onTick: () => void) {
    const imports = this.#imports(onTick);
    const unsupported = (): never => {
      throw new Error("the Lua engine has aborted");
    };
    for (const { name } of WebAssembly.Module.imports(module)) imports[name] ??= unsupported;
    const { exports } = new WebAssembly.Instance(module, {
      env: imports,
      wasi_snapshot_preview1: imports,
    });
    this.#exports = exports;
    this.#memory = Buffer.from(exports.memory.buffer);
    exports.__wasm_call_ctors();
    exports._emscripten_stack_restore((exports.alloc(STACK_BYTES) + STACK_BYTES) & ~15);
    exports.set_limits(MAX_STEPS, 0, 0);
    exports.set_compat(0);
    exports.init();
  }

  /** Runs Lua code that may change the named tables. The engine has no call to unlock a table, so this sets its flag. */
  patch(tables: readonly string[], code: string, words: readonly string[]): void {
    const run = (text: string): Reply => this.run(text, 0, words, () => null);
    const addressOf = (name: string): number =>
      Number(String(run(`return tostring(${name})`)).slice("table: ".length));
    const flags = tables.map((name) => addressOf(name) + READ_ONLY_OFFSET);
    for (const flag of flags) this.#memory[flag] = 0;
    const problem = run(code);
    if (problem instanceof ErrorReply) throw problem;
    for (const flag of flags) this.#memory[flag] = 1;
  }

  /** Whether a running coroutine can yield, which it cannot within `pcall` or a callback. `name` is its `tostring`. */
  canYield(name: string): boolean {
    const address = Number(name.slice("thread: ".length));
    const [calls, baseCalls] = C_CALLS_OFFSETS.map((at) => this.#memory.readUInt16LE(address + at));
    return calls === baseCalls;
  }

  /** Runs Lua code. `onCall` answers its commands. If this method throws, the engine must not be used again. */
  run(code: string, keyCount: number, words: readonly string[], onCall: OnCall): Reply {
    const { alloc, free_mem, eval_with_args } = this.#exports;
    const memory = this.#memory;
    const wordBytes = words.reduce((sum, word) => sum + 4 + word.length, 4);
    const result = alloc(8 + code.length + wordBytes);
    const [codeAt, wordsAt] = [result + 8, result + 8 + code.length];
    memory.write(code, codeAt, "latin1");
    this.#at = memory.writeUInt32LE(words.length, wordsAt);
    for (const word of words) this.#writeText(word);
    this.#onCall = onCall;
    this.#protocol = 2;
    eval_with_args(result, codeAt, code.length, wordsAt, wordBytes, keyCount);
    const replyAt = memory.readUInt32LE(result);
    this.#at = replyAt;
    const reply = this.#readReply();
    free_mem(replyAt);
    free_mem(result);
    return reply;
  }

  #imports(onTick: () => void): Record<string, (...numbers: number[]) => void> {
    const call = (result: number, wordsAt: number): void => {
      const form = luaFormOf(this.#answer(this.#readWords(wordsAt)), this.#protocol);
      this.#at = this.#allocateResult(result, byteLengthOf(form));
      this.#writeForm(form);
      onTick();
    };
    return {
      // scripts/build/lua-engine.ts adds this import.
      host_tick: onTick,
      host_redis_call: call,
      host_redis_pcall: call,
      host_redis_log: () => {},
      host_redis_setresp: () => {},
      host_redis_props: (result) => void this.#memory.fill(0, result, result + 8),
      host_sha1hex: (result, at, length) => {
        const hash = createHash("sha1").update(this.#memory.subarray(at, at + length));
        this.#memory.write(hash.digest("hex"), this.#allocateResult(result, 40), "latin1");
      },
      emscripten_resize_heap: () => {
        throw new Refusal("a script that needs over 50 MiB", "let it handle less data");
      },
      _emscripten_throw_longjmp: () => {
        throw LONG_JUMP;
      },
      invoke_vii: (index, a, b) => {
        const exports = this.#exports;
        const stack = exports.emscripten_stack_get_current();
        try {
          exports.__indirect_function_table.get(index)(a, b);
        } catch (error) {
          if (error !== LONG_JUMP) throw error;
          exports._emscripten_stack_restore(stack);
          exports.setThrew(1, 0);
        }
      },
    };
  }

  #answer(words: string[]): Reply {
    const [name, argument = ""] = words;
    const refusal = name === REFUSE ? PRELUDE_REFUSALS[argument] : undefined;
    if (refusal !== undefined) throw new Refusal(...refusal);
    if (name === PRINT_NUMBER) return doubleText(doubleOf(argument));
    if (name !== SET_PROTOCOL) return this.#onCall(words, this.#protocol);
    this.#protocol = argument === "3" ? 3 : 2;
    return null;
  }

  /** Allocates the result of an import, which the engine frees, and writes its position and length at `result`. */
  #allocateResult(result: number, length: number): number {
    const pointer = this.#exports.alloc(length);
    this.#memory.writeUInt32LE(length, this.#memory.writeUInt32LE(pointer, result));
    return pointer;
  }

  #readWords(start: number): string[] {
    const memory = this.#memory;
    const count = memory.readUInt32LE(start);
    let end = start + 4;
    for (let left = count; left > 0; left -= 1) end += 4 + memory.readUInt32LE(end);
    // One conversion and some slices are much faster than a conversion for each word.
    const text = memory.toString("latin1", start, end);
    const words: string[] = [];
    for (let at = 4; at < text.length;) {
      const length = memory.readUInt32LE(start + at);
      words.push(text.slice(at + 4, at + 4 + length));
      at += 4 + length;
    }
    return words;
  }

  #readReply(): Reply {
    const memory = this.#memory;
    const tag = memory[this.#at];
    const length = memory.readUInt32LE(this.#at + 1);
    const start = this.#at + HEAD_BYTES;
    this.#at = start;
    if (tag === TAG.array) return this.#readReplies(length);
    if (tag === TAG.set) return { type: "set", items: this.#readReplies(length) };
    if (tag === TAG.map) return { type: "map", items: this.#readReplies(2 * length) };
    this.#at += length;
    switch (tag) {
      case TAG.null:
        return null;
      case TAG.boolean:
        if (this.#protocol === 3) return { type: "boolean", isTrue: memory[start] !== 0 };
        return memory[start] === 0 ? null : 1;
      case TAG.integer:
        return memory.readBigInt64LE(start);
      case TAG.double:
        return doubleReply(memory.readDoubleLE(start));
      case TAG.bulk:
        return memory.toString("latin1", start, this.#at);
      case TAG.status:
        return markedReply(memory.toString("latin1", start, this.#at));
      case TAG.error:
        return new ErrorReply(memory.toString("latin1", start, this.#at));
      case TAG.scriptError:
        return new ErrorReply(`ERR ${memory.toString("latin1", start + 4, this.#at)}`);
      default:
        throw new Error(`the reply has the unknown tag ${tag}`);
    }
  }

  #readReplies(count: number): Reply[] {
    const replies: Reply[] = [];
    while (replies.length < count) replies.push(this.#readReply());
    return replies;
  }

  #writeForm(form: LuaForm): void {
    const memory = this.#memory;
    const { tag, content } = form;
    memory[this.#at++] = tag;
    if (typeof content === "string") return this.#writeText(content);
    if (typeof content === "object") {
      this.#at = memory.writeUInt32LE(
        tag === TAG.map ? content.length / 2 : content.length,
        this.#at,
      );
      for (const item of content) this.#writeForm(item);
      return;
    }
    const at = memory.writeUInt32LE(8, this.#at);
    this.#at =
      tag === TAG.double
        ? memory.writeDoubleLE(Number(content), at)
        : memory.writeBigInt64LE(BigInt(content), at);
  }

  /** Writes a text after its length. A loop is faster than a call into Node for a short one. */
  #writeText(text: string): void {
    const memory = this.#memory;
    const start = memory.writeUInt32LE(text.length, this.#at);
    if (text.length > SHORT_TEXT) memory.write(text, start, "latin1");
    else for (let at = 0; at < text.length; at += 1) memory[start + at] = text.charCodeAt(at);
    this.#at = start + text.length;
  }
}

/** A reply in the terms of the binary interface. */
interface LuaForm {
  readonly tag: number;
  readonly content: string | number | bigint | readonly LuaForm[];
}

function luaFormOf(reply: Reply, protocol: Protocol): LuaForm {
  if (typeof reply === "string") return { tag: TAG.bulk, content: reply };
  if (typeof reply !== "object") return { tag: TAG.integer, content: reply };
  if (reply === null) return { tag: TAG.null, content: "" };
  if (isList(reply))
    return { tag: TAG.array, content: reply.map((item) => luaFormOf(item, protocol)) };
  if (reply instanceof ErrorReply) return { tag: TAG.error, content: reply.message };
  if ("items" in reply) {
    const type = protocol === 2 ? "array" : reply.type;
    const { content } = luaFormOf(type === "pairs" ? pairsOf(reply.items) : reply.items, protocol);
    return { tag: type === "map" || type === "set" ? TAG[type] : TAG.array, content };
  }
  if (reply.type === "double" && protocol === 3)
    return { tag: TAG.double, content: doubleOf(reply.text) };
  if ("text" in reply)
    return { tag: reply.type === "status" ? TAG.status : TAG.bulk, content: reply.text };
  return { tag: TAG.null, content: "" };
}

function byteLengthOf({ content }: LuaForm): number {
  if (typeof content === "string") return HEAD_BYTES + content.length;
  if (typeof content !== "object") return HEAD_BYTES + 8;
  return content.reduce((sum, item) => sum + byteLengthOf(item), HEAD_BYTES);
}

/**
 * Decodes a status reply from the prelude. The prelude sends each type that the engine cannot convert as a status,
 * prefixed with its RESP3 type byte.
 */
function markedReply(status: string): Reply {
  const type = ({ "+": "status", "(": "big-number", "=": "verbatim" } as const)[
    status[0] as string
  ];
  return type === undefined ? null : { type, text: status.slice(1) };
}
