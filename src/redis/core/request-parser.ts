// Splits a connection's input into commands, which are arrays of bulk strings or inline lines.

import { LinkedQueue } from "../../base/core/collections/linked-queue.js";
import { LIMITS, WORD_BYTES } from "./limits.js";
import { ErrorReply, Refusal } from "./replies.js";

const MAX_LINE_BYTES = 65_536;
/** As in Redis, a header that declares a greater length is a protocol error. */
const MAX_DECLARED = { words: 2 ** 31 - 1, bytes: 512 * 1_048_576 };
const MAX_BEFORE_PASSWORD = { words: 10, bytes: 16_384 };
const HTTP_REQUEST = /^([A-Z]+ \S+ HTTP\/\d|post |host:)/i;
const ZERO_CODE = 48;
const TLS_HANDSHAKE = "\x16\x03";
/** One part of an inline command's word: plain or quoted characters. Spaces after it end the word. */
const INLINE_PART = /(?:([^ \t\r\n"']+)|"((?:\\.|[^"\\])*)"|'((?:\\'|\\(?!')|[^'\\])*)')(\s*)/sy;
const ESCAPES: Readonly<Record<string, string>> = { n: "\n", r: "\r", t: "\t", b: "\b", a: "\x07" };

/** Input that is not in Redis's protocol. The connection cannot go on after it. */
export class ProtocolError extends ErrorReply {
  constructor(problem: string) {
    super(`ERR Protocol error: ${problem}`);
  }
}

/** Bytes of input, such as a `Buffer`. */
interface Chunk {
  readonly length: number;
  toString(encoding: "latin1"): string;
}

export class RequestParser {
  #text = "";
  #at = 0;
  /**
   * Input that has not been appended to `#text`. It is converted only when needed, so a long value is copied once, and
   * a long pipeline waits outside the heap.
   */
  readonly #chunks = new LinkedQueue<Chunk>();
  #chunkBytes = 0;
  #words: string[] = [];
  #wordsLeft = 0;
  /** The length of the bulk string whose header has been read, with its line ending. Otherwise 0. */
  #bulkBytes = 0;
  #commandBytes = 0;

  /** The memory that the unread input and the incomplete command take. */
  get bytes(): number {
    const commandBytes = this.#isTooLarge() ? 0 : this.#commandBytes - this.#bulkBytes;
    return this.#unreadBytes() + commandBytes;
  }

  push(chunk: Chunk): void {
    this.#chunks.push(chunk);
    this.#chunkBytes += chunk.length;
  }

  /**
   * Returns the next command, or undefined if it is incomplete. A command beyond the size limit is skipped without
   * being kept, and a refusal stands for it.
   *
   * @throws ProtocolError
   */
  next(isAuthenticated: boolean): string[] | Refusal | undefined {
    if (this.#unreadBytes() === 0) return undefined;
    const max = isAuthenticated ? MAX_DECLARED : MAX_BEFORE_PASSWORD;
    while (this.#wordsLeft === 0) {
      const count = this.#plainHeader("*", max.words);
      if (count !== undefined) {
        this.#wordsLeft = count;
        continue;
      }
      const line = this.#line();
      if (line === undefined) return undefined;
      if (line[0] === "*") this.#wordsLeft = Math.max(0, lengthIn(line, max.words, "multibulk"));
      else if (/\S/.test(line)) return inlineWords(line);
    }
    for (; this.#wordsLeft > 0; this.#wordsLeft -= 1)
      if (!this.#readWord(max.bytes)) return undefined;
    const command = this.#isTooLarge()
      ? new Refusal("a command of over 32 MiB", "send less at once")
      : this.#words;
    this.#words = [];
    this.#commandBytes = 0;
    return command;
  }

  #isTooLarge(): boolean {
    return this.#commandBytes > LIMITS.commandBytes;
  }

  #unreadBytes(): number {
    return this.#text.length - this.#at + this.#chunkBytes;
  }

  #readWord(maxBytes: number): boolean {
    if (this.#bulkBytes === 0) {
      const length = this.#plainHeader("$", maxBytes) ?? this.#bulkHeader(maxBytes);
      if (length === undefined) return false;
      this.#bulkBytes = length + 2;
      this.#commandBytes += WORD_BYTES + this.#bulkBytes;
    }
    if (this.#isTooLarge()) return this.#skipWord();
    if (this.#text.length - this.#at < this.#bulkBytes) {
      if (this.#unreadBytes() < this.#bulkBytes) return false;
      this.#join(this.#bulkBytes);
    }
    const end = this.#at + this.#bulkBytes - 2;
    // Unlike Redis, check the CRLF after a bulk string, so that a wrong length cannot store a truncated value.
    if (!isLineEnd(this.#text, end)) throw new ProtocolError("invalid bulk length");
    this.#words.push(this.#text.slice(this.#at, end));
    this.#at = end + 2;
    this.#bulkBytes = 0;
    return true;
  }

  /** Reads a valid header in place, as nearly all are. It leaves any other input unread, and returns undefined. */
  #plainHeader(mark: "*" | "$", max: number): number | undefined {
    const text = this.#text;
    const start = this.#at + 1;
    if (start >= text.length || text[start - 1] !== mark) return undefined;
    let length = 0;
    let at = start;
    for (; at < text.length - 2 && length <= max; at += 1) {
      const digit = text.charCodeAt(at) - ZERO_CODE;
      if (digit < 0 || digit > 9) break;
      length = 10 * length + digit;
    }
    if (text[start] === "0" || at === start || length > max || !isLineEnd(text, at))
      return undefined;
    this.#at = at + 2;
    return length;
  }

  #bulkHeader(maxBytes: number): number | undefined {
    const line = this.#line();
    if (line === undefined) return undefined;
    if (line[0] !== "$") throw new ProtocolError(`expected '$', got '${shown(line[0])}'`);
    const length = lengthIn(line, maxBytes, "bulk");
    if (length < 0) throw new ProtocolError("invalid bulk length");
    return length;
  }

  #skipWord(): boolean {
    this.#words.length = 0;
    while (this.#bulkBytes > 0 && this.#unreadBytes() > 0) {
      this.#join(1);
      const skipped = Math.min(this.#bulkBytes, this.#text.length - this.#at);
      this.#at += skipped;
      this.#bulkBytes -= skipped;
    }
    return this.#bulkBytes === 0;
  }

  /** Returns the next line without its ending. */
  #line(): string | undefined {
    let end = this.#text.indexOf("\n", this.#at);
    if (end < 0 && this.#chunkBytes > 0) {
      this.#join(MAX_LINE_BYTES + 1);
      end = this.#text.indexOf("\n");
    }
    const text = this.#text;
    const start = this.#at;
    if (text.startsWith(TLS_HANDSHAKE, start)) throw new ProtocolError("this port has no TLS");
    if ((end < 0 ? text.length : end) - start > MAX_LINE_BYTES)
      throw new ProtocolError("too big inline request");
    if (end < 0) return undefined;
    this.#at = end + 1;
    return text.slice(start, text[end - 1] === "\r" ? end - 1 : end);
  }

  /** Appends chunks until the unread text has at least `bytes`, or no chunk is left. */
  #join(bytes: number): void {
    let text = this.#text.slice(this.#at);
    while (text.length < bytes && this.#chunkBytes > 0) {
      const chunk = this.#chunks.shift() as Chunk;
      text += chunk.toString("latin1");
      this.#chunkBytes -= chunk.length;
    }
    this.#text = text;
    this.#at = 0;
  }
}

function isLineEnd(text: string, at: number): boolean {
  return text[at] === "\r" && text[at + 1] === "\n";
}

/** The log repeats a protocol error, so it shows only a printable character. */
function shown(character = ""): string {
  return /[ -~]/.test(character) ? character : " ";
}

function lengthIn(line: string, max: number, kind: string): number {
  const digits = line.slice(1);
  const length = Number(digits);
  if (Number.isInteger(length) && length <= max && String(length) === digits) return length;
  throw new ProtocolError(`invalid ${kind} length`);
}

function inlineWords(line: string): string[] {
  // Reject HTTP, because a web page could otherwise make a browser send commands in the body of a request.
  if (HTTP_REQUEST.test(line)) throw new ProtocolError("this port does not speak HTTP");
  const words: string[] = [];
  let word = "";
  for (INLINE_PART.lastIndex = line.search(/\S/); INLINE_PART.lastIndex < line.length;) {
    const [match, plain = "", double = "", single = "", spaces] = INLINE_PART.exec(line) ?? [];
    if (match === undefined) throw new ProtocolError("unbalanced quotes in request");
    word += plain + unescaped(double) + single.replaceAll("\\'", "'");
    if (spaces === "" && INLINE_PART.lastIndex < line.length) continue;
    words.push(word);
    word = "";
  }
  return words;
}

function unescaped(text: string): string {
  return text.replace(/\\(?:x([\da-fA-F]{2})|(.))/gs, (_, hex: string | undefined, byte: string) =>
    hex === undefined ? (ESCAPES[byte] ?? byte) : String.fromCharCode(Number.parseInt(hex, 16)),
  );
}
