// Reads a store's export from a stream, in batches of validated lines.

import { isUtf8 } from "node:buffer";
import { TextDecoder } from "node:util";
import { thrownText } from "gossip/internal/peer.js";
import { MAX_IMPORT_LINES, MAX_LINE_BYTES, parseLine } from "../../admin/stores/store-lines.js";
import { CommandFailed } from "../common/command-failed.js";

/**
 * The size at which a batch of lines is sent to the agent. It is well below the admin service's default
 * `maxRequestBytes`.
 */
const BATCH_BYTES = 300_000;
/** Detects UTF-16 from the first two bytes in hex, which are a byte order mark or an opening brace. */
const WIDE_ENCODINGS = new Map([
  ["fffe", "utf-16le"],
  ["feff", "utf-16be"],
  ["7b00", "utf-16le"],
  ["007b", "utf-16be"],
]);

/** An entry line of an export, with its line number. */
export interface NumberedLine {
  readonly number: number;
  readonly key: string;
  readonly text: string;
}

/**
 * Yields batches of entry lines. On an invalid line, it yields all earlier lines and then throws with the line number.
 */
export async function* readExport(
  input: AsyncIterable<Uint8Array>,
): AsyncGenerator<NumberedLine[]> {
  const file = new FileCheck();
  const batch: NumberedLine[] = [];
  let [number, bytes] = [0, 0];
  try {
    for await (const lines of linesOf(asUtf8(input)))
      for (const line of lines) {
        number += 1;
        const text = decoded(line).trim();
        const key = file.keyOf(text);
        if (key === undefined) continue;
        batch.push({ number, key, text });
        bytes += line.length;
        if (batch.length < MAX_IMPORT_LINES && bytes < BATCH_BYTES) continue;
        bytes = 0;
        yield batch.splice(0);
      }
    file.checkEnd();
  } catch (cause) {
    yield batch;
    throw new CommandFailed(`line ${Math.max(1, number)}: ${thrownText(cause)}`, { cause });
  }
  yield batch;
}

/**
 * Checks that an export is complete. If the input has a header line, it must also have an end line with the correct
 * number of keys. Input from another program may omit both lines.
 */
class FileCheck {
  #isEmpty = true;
  #needsEnd = false;
  #keys = 0;

  /** Validates a line and returns its key. Returns undefined for a blank line, a header line or an end line. */
  keyOf(text: string): string | undefined {
    if (text === "") return undefined;
    this.#isEmpty = false;
    const line = parseLine(text);
    if (line.type === "entry") {
      this.#keys += Number(line.part?.isLast ?? true);
      return line.part?.id ?? line.key;
    }
    if (line.type === "piece") {
      this.#keys += Number(line.isLast && !line.isPart);
      return line.id;
    }
    if (line.type === "header") this.checkEnd();
    else if (line.keys !== this.#keys) {
      throw new CommandFailed(
        `the export had ${line.keys} keys, and this file has ${this.#keys}: if that is intended, remove its first and last line`,
      );
    }
    this.#needsEnd = line.type === "header";
    this.#keys = 0;
    return undefined;
  }

  checkEnd(): void {
    if (this.#isEmpty) throw new CommandFailed("the input is empty: give an export");
    if (this.#needsEnd)
      throw new CommandFailed("the export was cut off here: copy or export it again");
  }
}

/**
 * Decodes a line as UTF-8. It validates the bytes instead of searching for U+FFFD, because a valid value may contain
 * that character.
 */
function decoded(line: string): string {
  if (line.length > MAX_LINE_BYTES)
    throw new CommandFailed(`it has more than ${MAX_LINE_BYTES} bytes: give one key on each line`);
  if (!/[^ -~]/.test(line)) return line;
  const bytes = Buffer.from(line, "latin1");
  if (isUtf8(bytes) && !bytes.includes(0)) return bytes.toString();
  throw new CommandFailed("it is damaged, compressed or in another encoding: give text in UTF-8");
}

/**
 * Splits each chunk into latin1 lines, with one character per byte. Unlike `node:readline`, it stops at an oversized
 * line.
 */
async function* linesOf(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<string[]> {
  let rest = "";
  let isAfterReturn = false;
  for await (const chunk of chunks) {
    const piece = Buffer.from(chunk).toString("latin1");
    if (piece === "") continue;
    const lines = (isAfterReturn ? piece.replace(/^\n/, "") : piece).split(/\r\n?|\n/);
    isAfterReturn = piece.endsWith("\r");
    lines[0] = rest + lines[0];
    rest = lines.pop() ?? "";
    yield lines;
    if (rest.length > MAX_LINE_BYTES) break;
  }
  if (rest !== "") yield [rest];
}

/** Converts UTF-16 input to UTF-8, and passes any other input through unchanged. */
async function* asUtf8(input: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let start = Buffer.alloc(0);
  let decoder: TextDecoder | undefined;
  for await (let chunk of input) {
    if (start.length < 2) {
      start = Buffer.concat([start, chunk]);
      if (start.length < 2) continue;
      chunk = start;
      const encoding = WIDE_ENCODINGS.get(start.toString("hex", 0, 2));
      if (encoding !== undefined) decoder = new TextDecoder(encoding);
    }
    yield decoder === undefined ? chunk : Buffer.from(decoder.decode(chunk, { stream: true }));
  }
  yield start.length < 2 ? start : Buffer.from(decoder?.decode() ?? "");
}
