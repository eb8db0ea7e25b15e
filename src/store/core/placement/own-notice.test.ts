import { expect, test } from "vitest";
import { NO_NOTICE, textOfNotice } from "../cluster/holder-notice.js";
import { OwnNotice } from "./own-notice.js";

test("an entry is written only when it changes, and deleted when it says nothing", () => {
  const texts = [];
  const registry = {
    set: (_table, _key, bytes) => texts.push(Buffer.from(bytes).toString()),
    delete: () => texts.push("deleted"),
  };
  const notice = new OwnNotice({ registry, directory: {} });
  for (const isNew of [false, true, true, false]) notice.change({ isNew }, 0);
  for (const each of [undefined, "declines", "declines", undefined]) notice.setProbation(each, 0);
  expect(texts).toEqual([
    textOfNotice({ ...NO_NOTICE, isNew: true }),
    "deleted",
    '["declines"]',
    "deleted",
  ]);
});
