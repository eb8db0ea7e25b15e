import { expect, test } from "vitest";
import { namePartsOf, shortName } from "./name-parts.js";

function shortened(names: string[], length: number): string[] {
  return Array.from(namePartsOf(names).values(), (parts) => shortName(parts, length));
}

test("pod names that the dashboard shortens keep their distinguishing suffix", () => {
  const pods = ["checkout-api-7d9f8b6c54-g2t9a", "checkout-api-7d9f8b6c54-g2x7k", "gateway"];
  expect(shortened(pods, 22)).toEqual(["checkout-api…g2t9a", "checkout-api…g2x7k", "gateway"]);
  expect(shortened(pods.slice(0, 2), 0)).toEqual(["…g2t9a", "…g2x7k"]);
});

test("host names in one domain keep their beginning when the dashboard shortens them", () => {
  const hosts = ["web-01.prod.eu-west-1.internal", "web-02.prod.eu-west-1.internal"];
  expect(shortened(hosts, 12)).toEqual(["web-01.prod…", "web-02.prod…"]);
});

test("the dashboard splits member names into parts without losing characters, and keeps similar names distinct when it shortens them", () => {
  const names = ["", "a", "a-", "😀😀", "😀😁", `${"x".repeat(40)}1`, `${"x".repeat(40)}2`];
  for (const [name, { head, key, rest }] of namePartsOf(names))
    expect(head + key + rest).toBe(name);
  expect(new Set(shortened(names, 16)).size).toBe(names.length);
});
