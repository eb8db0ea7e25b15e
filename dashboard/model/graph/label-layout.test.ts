import { expect, test } from "vitest";
import { overlap, placeLabels } from "./label-layout.js";

const VIEW = { x: -450, y: -320, width: 900, height: 640 };

test.each([
  [5, 5],
  [30, 30],
  [200, 20],
])(
  "the dashboard's graph of %i members on a circle labels at least %i of them, and no two labels overlap",
  (count, least) => {
    const members = Array.from({ length: count }, (_, index) => {
      const angle = (2 * Math.PI * index) / count;
      const texts = [`checkout-api…${index}`, `…${index}`];
      return { x: 260 * Math.cos(angle), y: 260 * Math.sin(angle), radius: 4, texts };
    });
    const labels = placeLabels(members, VIEW, { x: 0, y: 0 }, (text) => 7 * text.length);
    expect(labels.length).toBeGreaterThanOrEqual(least);
    expect(labels[0]?.text).toBe("checkout-api…0");
    for (const label of labels)
      expect(labels.filter((other) => overlap(label, other))).toEqual([label]);
  },
);
