import { expect, test } from "vitest";
import { ChunkLog } from "./chunk-log.js";

const CHUNKS = [
  "",
  "\ufeffé\n",
  "\ud83d",
  "\ude00",
  Buffer.from([1]),
  new Uint8Array(3_000).fill(7),
];

test.each([1, 3, 5_000])(
  "a log that is copied in slices of %i bytes returns every chunk unchanged",
  (size) => {
    const [source, copy, read] = [new ChunkLog(), new ChunkLog(), []];
    for (const chunk of CHUNKS) source.append(chunk);
    for (let offset = 0; offset < source.length; offset += size) {
      copy.appendSlice(source.slice(offset, size));
      for (let chunk = copy.shift(); chunk !== undefined; chunk = copy.shift()) read.push(chunk);
    }
    expect(read).toStrictEqual(CHUNKS);
  },
);
