// One instance of lua-redis-wasm, which is Redis's own Lua 5.1 compiled to WebAssembly.
//
// This file calls the module's binary interface itself. The package's JavaScript can only start an engine
// asynchronously, but a stopped script's successors in the same batch need a new engine at once. It also gives the C
// code a small stack, which overflows into the engine's data without an error.

import { createHash } from "node:crypto";
import { doubleReply } from "./core/numbers.js";
import { ErrorReply, isList, Refusal, type Reply } from "./core/replies.js";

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
/** The position of the field `readonly` in the C structure of a table. */
const READ_ONLY_OFFSET = 8;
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
  #onCall: (words: string[]) => Reply = () => null;
  /** The position of the next read or write in the memory. */
  #at = 0;

  constructor(module: object) {
    const imports = this.#imports();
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

  /** Runs Lua code. `onCall` answers its commands. If this method throws, the engine must not be used again. */
  run(
    code: string,
    keyCount: number,
    words: readonly string[],
    onCall: (words: string[]) => Reply,
  ): Reply {
    const { alloc, free_mem, eval_with_args } = this.#exports;
    const memory = this.#memory;
    const wordBytes = words.reduce((sum, word) => sum + 4 + word.length, 4);
    const result = alloc(8 + code.length + wordBytes);
    const [codeAt, wordsAt] = [result + 8, result + 8 + code.length];
    memory.write(code, codeAt, "latin1");
    let at = memory.writeUInt32LE(words.length, wordsAt);
    for (const word of words) {
      at = memory.writeUInt32LE(word.length, at);
      at += memory.write(word, at, "latin1");
    }
    this.#onCall = onCall;
    eval_with_args(result, codeAt, code.length, wordsAt, wordBytes, keyCount);
    const replyAt = memory.readUInt32LE(result);
    this.#at = replyAt;
    const reply = this.#readReply();
    free_mem(replyAt);
    free_mem(result);
    return reply;
  }

  #imports(): Record<string, (...numbers: number[]) => void> {
    const call = (result: number, wordsAt: number): void => {
      const reply = this.#onCall(this.#readWords(wordsAt));
      this.#at = this.#allocateResult(result, byteLengthOf(reply));
      this.#writeReply(reply);
    };
    return {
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

  /** Allocates the result of an import, which the engine frees, and writes its position and length at `result`. */
  #allocateResult(result: number, length: number): number {
    const pointer = this.#exports.alloc(length);
    this.#memory.writeUInt32LE(length, this.#memory.writeUInt32LE(pointer, result));
    return pointer;
  }

  #readWords(start: number): string[] {
    const memory = this.#memory;
    const words: string[] = [];
    for (let left = memory.readUInt32LE(start), at = start + 4; left > 0; left -= 1) {
      const end = at + 4 + memory.readUInt32LE(at);
      words.push(memory.toString("latin1", at + 4, end));
      at = end;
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
        return memory[start] === 0 ? null : 1;
      case TAG.integer:
        return memory.readBigInt64LE(start);
      case TAG.double:
        return doubleReply(memory.readDoubleLE(start));
      case TAG.bulk:
        return memory.toString("latin1", start, this.#at);
      case TAG.status:
        return { type: "status", text: memory.toString("latin1", start, this.#at) };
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

  #writeReply(reply: Reply): void {
    const memory = this.#memory;
    const [tag, content] = luaFormOf(reply);
    memory[this.#at] = tag;
    const length = typeof content === "bigint" ? 8 : content.length;
    this.#at = memory.writeUInt32LE(length, this.#at + 1);
    if (typeof content === "bigint") this.#at = memory.writeBigInt64LE(content, this.#at);
    else if (typeof content === "string") this.#at += memory.write(content, this.#at, "latin1");
    else for (const item of content) this.#writeReply(item);
  }
}

/** A script sees a reply as a client of RESP2 does. */
function luaFormOf(reply: Reply): [tag: number, content: string | bigint | readonly Reply[]] {
  if (typeof reply === "string") return [TAG.bulk, reply];
  if (typeof reply !== "object") return [TAG.integer, BigInt(reply)];
  if (reply === null) return [TAG.null, ""];
  if (isList(reply)) return [TAG.array, reply];
  if (reply instanceof ErrorReply) return [TAG.error, reply.message];
  if ("items" in reply) return [TAG.array, reply.items];
  if ("text" in reply) return [reply.type === "status" ? TAG.status : TAG.bulk, reply.text];
  return [TAG.null, ""];
}

function byteLengthOf(reply: Reply): number {
  const [, content] = luaFormOf(reply);
  if (typeof content === "bigint") return HEAD_BYTES + 8;
  if (typeof content === "string") return HEAD_BYTES + content.length;
  return content.reduce<number>((sum, item) => sum + byteLengthOf(item), HEAD_BYTES);
}
