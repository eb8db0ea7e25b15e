import { expect, test } from "vitest";
import { PrefixSums } from "./prefix-sums.js";

test.each([1, 2, 7, 8, 9, 33])(
  "the sums of %i numbers follow a change, and can be searched",
  (length) => {
    const numbers = Array.from({ length }, (_, index) => 1 + (index % 3));
    const sums = new PrefixSums(numbers);
    numbers[length >> 1] += 5;
    sums.add(length >> 1, 5);
    let sum = 0;
    for (const [index, number] of numbers.entries()) {
      expect(sums.sumOfFirst(index)).toBe(sum);
      expect([sums.countWithin(sum), sums.countWithin(sum + number - 1)]).toEqual([index, index]);
      sum += number;
    }
    expect(sums.countWithin(sum)).toBe(length);
  },
);
