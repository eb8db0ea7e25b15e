import * as fc from "fast-check";
import { expect, test } from "vitest";
import { Assembly, piecesOf } from "./pieces.js";

test("several messages that were split into pieces are reassembled from those pieces in any order", async () => {
  const messages = fc.array(fc.uint8Array({ maxLength: 100 }), { minLength: 1, maxLength: 5 });
  await fc.assert(
    fc.property(messages, fc.integer({ min: 9, max: 40 }), fc.nat(), (given, maxBytes, salt) => {
      const pieces = given.flatMap((bytes, id) => piecesOf(bytes, id, maxBytes));
      for (const piece of pieces) expect(piece.length).toBeLessThanOrEqual(maxBytes);
      const shuffled = pieces
        .map((piece, index) => ({ piece, at: (index * 7_919 + salt) % 101 }))
        .sort((a, b) => a.at - b.at);
      const assembly = new Assembly();
      const whole = shuffled.flatMap(({ piece }) => assembly.add("a", piece) ?? []);
      const texts = (all: readonly Uint8Array[]) => all.map((each) => each.join()).sort();
      expect(texts(whole)).toEqual(texts(given));
    }),
  );
});

test("message reassembly ignores malformed and duplicate pieces, and keeps the pieces of different senders apart", () => {
  const assembly = new Assembly();
  const [first, second] = piecesOf(Buffer.from("ab"), 1, 9);
  if (first === undefined || second === undefined) throw new Error("there are two");
  for (const piece of [Buffer.from("x"), first, first])
    expect(assembly.add("a", piece)).toBe(undefined);
  expect(assembly.add("b", second)).toBe(undefined);
  expect(Buffer.from(assembly.add("a", second) ?? []).toString()).toBe("ab");
});
