import { randomBytes } from "node:crypto";
import { crc32 as nativeCrc32 } from "node:zlib";
import { expect, test, vi } from "vitest";
import { crc32 } from "./crc32.js";

vi.mock("node:zlib", async (importOriginal) => {
  const original = await importOriginal<object>();
  return { ...original, default: { ...original, crc32: undefined } };
});

test.each([0, 1, 200_000])(
  "the CRC-32 fallback for older runtimes computes the same checksum as zlib's crc32 for %i bytes",
  (length) => {
    const bytes = randomBytes(length + 3).subarray(3);
    expect(crc32(bytes)).toBe(nativeCrc32(bytes));
  },
);
