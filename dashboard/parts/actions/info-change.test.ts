import { expect, test } from "vitest";
import { infoChange } from "./info-change.js";

const before = [
  { key: "zone", value: "oslo", isText: true },
  { key: "role", value: "web", isText: true },
];
const row = (key: string, value: string, id = 0) => ({ id, key, value });

test("the dashboard's SetInfo request contains only the metadata entries that were changed or added", () => {
  const rows = [row("zone", "riga"), row("role", "web"), row(" note ", "x")];
  expect(infoChange("a", before, "a", rows)).toEqual({
    metadata: {
      zone: { kind: { case: "text", value: "riga" } },
      note: { kind: { case: "text", value: "x" } },
    },
    removedKeys: [],
  });
});

test("the dashboard's SetInfo request removes a key that was deleted in the dialog, and sets a changed name", () => {
  expect(infoChange("a", before, "b", [row("role", "web")])).toEqual({
    name: "b",
    metadata: {},
    removedKeys: ["zone"],
  });
});

test("the dashboard's SetInfo request ignores a metadata row whose key is blank", () => {
  expect(infoChange("a", [], "a", [row("  ", "x")])).toEqual({ metadata: {}, removedKeys: [] });
});
