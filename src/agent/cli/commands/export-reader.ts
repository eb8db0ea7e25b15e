// Reads a store's export from a stream, in batches of checked lines.

import { TextDecoder } from "node:util";
import { thrownText } from "gossip/internal/peer.js";
import { MAX_IMPORT_LINES, MAX_LINE_BYTES, parseLine } from "../../admin/store-lines.js";
import { CommandFailed } from "../common/command-failed.js";

/** In UTF-8 it stays below the default `maxRequestBytes`. */
const BATCH_CHARACTERS = 300_000;
const WIDE_ENCODINGS = new Map([
  ["fffe", "utf-16le"],
  ["feff", "utf-16be"],
]);

/** A line with a key. */
export interface NumberedLine {
  readonly number: number;
  readonly text: string;
}

/** At a bad line it gives all lines before it, and then fails with its number. */
export async function* readExport(
  input: AsyncIterable<Uint8Array>,
): AsyncGenerator<NumberedLine[]> {
  const file = new FileCheck();
  const batch: NumberedLine[] = [];
  let [number, characters] = [0, 0];
  try {
    for await (const line of linesOf(textOf(input))) {
      number += 1;
      if (!file.isEntry(line)) continue;
      batch.push({ number, text: line.trim() });
      characters += line.length;
      if (batch.length < MAX_IMPORT_LINES && characters < BATCH_CHARACTERS) continue;
      characters = 0;
      yield batch.splice(0);
    }
    file.checkEnd();
  } catch (cause) {
    yield batch;
    throw new CommandFailed(`line ${Math.max(1, number)}: ${thrownText(cause)}`, { cause });
  }
  yield batch;
}

/** A header promises an end that counts the keys. Lines from another program need neither. */
class FileCheck {
  #isEmpty = true;
  #needsEnd = false;
  #keys = 0;

  isEntry(text: string): boolean {
    if (Buffer.byteLength(text) > MAX_LINE_BYTES)
      throw new CommandFailed(
        `it has more than ${MAX_LINE_BYTES} bytes: give one key on each line`,
      );
    if (text.trim() === "") return false;
    if (text.includes("\ufffd") || text.includes("\0"))
      throw new CommandFailed("it is damaged, or in another encoding: save the file as UTF-8");
    this.#isEmpty = false;
    const line = parseLine(text.trim());
    if (line.type === "entry") {
      this.#keys += 1;
      return true;
    }
    if (line.type === "header") this.checkEnd();
    else if (line.keys !== this.#keys) {
      throw new CommandFailed(
        `the export had ${line.keys} keys, and this file has ${this.#keys}: if that is intended, remove its first and last line`,
      );
    }
    this.#needsEnd = line.type === "header";
    this.#keys = 0;
    return false;
  }

  checkEnd(): void {
    if (this.#isEmpty) throw new CommandFailed("the input is empty: give an export");
    if (this.#needsEnd)
      throw new CommandFailed("the export was cut off here: copy or export it again");
  }
}

/** Unlike `node:readline`, it stops at an oversized line, and does not split at U+2028, which JSON may hold. */
async function* linesOf(pieces: AsyncIterable<string>): AsyncGenerator<string> {
  let rest = "";
  let isAfterReturn = false;
  for await (const piece of pieces) {
    if (piece === "") continue;
    const lines = (isAfterReturn ? piece.replace(/^\n/, "") : piece).split(/\r\n?|\n/);
    isAfterReturn = piece.endsWith("\r");
    lines[0] = rest + lines[0];
    rest = lines.pop() ?? "";
    yield* lines;
    if (rest.length > MAX_LINE_BYTES) break;
  }
  if (rest !== "") yield rest;
}

/** Decodes UTF-8, or UTF-16 with a byte order mark. */
async function* textOf(input: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  let start = Buffer.alloc(0);
  let decoder: TextDecoder | undefined;
  for await (const chunk of input) {
    if (decoder !== undefined) {
      yield decoder.decode(chunk, { stream: true });
      continue;
    }
    start = Buffer.concat([start, chunk]);
    if (start.length < 2) continue;
    decoder = new TextDecoder(WIDE_ENCODINGS.get(start.toString("hex", 0, 2)));
    yield decoder.decode(start, { stream: true });
  }
  yield decoder?.decode() ?? start.toString();
}
