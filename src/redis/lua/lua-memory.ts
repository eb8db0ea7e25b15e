// Passes words and replies through the memory of the Lua engine, in the terms of its binary interface.

import { HEAP_BYTES } from "../core/data/memory-meter.js";
import { LIMITS, type MemoryLimits, mebibytesOf } from "../core/limits.js";
import { doubleOf, doubleReply } from "../core/numbers.js";
import {
  ErrorReply,
  isList,
  type Protocol,
  pairsOf,
  Refusal,
  type Reply,
  replyTooLarge,
} from "../core/replies.js";

const WASM_PAGE_BYTES = 65_536;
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

export interface MemoryExports {
  readonly memory: { readonly buffer: ArrayBuffer; grow(pages: number): void };
  alloc(bytes: number): number;
}

export class LuaMemory {
  /** An allocation may replace this buffer. */
  bytes: Buffer;
  hasGrown = false;
  /** The protocol in which the running script gets its replies. */
  protocol: Protocol = 2;
  readonly #exports: MemoryExports;
  readonly #limits: MemoryLimits;
  /** The position of the next read or write. */
  #at = 0;
  #itemsLeft = 0;

  constructor(exports: MemoryExports, limits: MemoryLimits) {
    this.#exports = exports;
    this.#limits = limits;
    this.bytes = Buffer.from(exports.memory.buffer);
  }

  growTo(length: number): void {
    const { memory } = this.#exports;
    const { luaBytes } = this.#limits;
    if (length > luaBytes)
      throw new Refusal(
        `a script that needs over ${mebibytesOf(luaBytes)}`,
        "let it handle less data",
      );
    const wanted = Math.min(luaBytes, Math.max(length, 1.25 * this.bytes.length));
    memory.grow(Math.ceil((wanted - this.bytes.length) / WASM_PAGE_BYTES));
    this.bytes = Buffer.from(memory.buffer);
    this.hasGrown = true;
  }

  /** Writes the words from `at` on, which takes {@link byteLengthOfWords}. */
  writeWords(at: number, words: readonly string[]): void {
    this.#at = this.bytes.writeUInt32LE(words.length, at);
    for (const word of words) this.#writeText(word);
  }

  /** Answers a script's command. */
  writeReply(result: number, reply: Reply): void {
    const form = luaFormOf(reply, this.protocol);
    this.#at = this.allocateResult(result, byteLengthOf(form));
    this.#writeForm(form);
  }

  /** Reads a script's reply. */
  readReply(at: number, length: number): Reply {
    if (length > this.#limits.replyBytes) throw replyTooLarge(this.#limits.replyBytes);
    this.#at = at;
    this.#itemsLeft = this.#limits.unitBytes / HEAP_BYTES.lentItem;
    return this.#readReply();
  }

  /** Allocates the result of an import, which the engine frees, and writes its position and length at `result`. */
  allocateResult(result: number, length: number): number {
    const pointer = this.#exports.alloc(length);
    this.bytes.writeUInt32LE(length, this.bytes.writeUInt32LE(pointer, result));
    return pointer;
  }

  readWords(start: number): string[] {
    const memory = this.bytes;
    const count = memory.readUInt32LE(start);
    let end = start + 4;
    for (let left = count; left > 0; left -= 1) end += 4 + memory.readUInt32LE(end);
    if (end - start > LIMITS.commandBytes)
      throw new Refusal("a command of over 32 MiB", "send less at once");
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
    const memory = this.bytes;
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
        if (this.protocol === 3) return { type: "boolean", isTrue: memory[start] !== 0 };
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
    this.#itemsLeft -= count;
    if (this.#itemsLeft < 0) throw replyTooLarge(this.#limits.replyBytes);
    const replies: Reply[] = [];
    while (replies.length < count) replies.push(this.#readReply());
    return replies;
  }

  #writeForm(form: LuaForm): void {
    const memory = this.bytes;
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
    const memory = this.bytes;
    const start = memory.writeUInt32LE(text.length, this.#at);
    if (text.length > SHORT_TEXT) memory.write(text, start, "latin1");
    else for (let at = 0; at < text.length; at += 1) memory[start + at] = text.charCodeAt(at);
    this.#at = start + text.length;
  }
}

export function byteLengthOfWords(words: readonly string[]): number {
  return words.reduce((sum, word) => sum + 4 + word.length, 4);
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
