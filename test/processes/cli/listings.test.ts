// The commands that list something print every page of the agent's answer.

import { expect, test } from "vitest";
import { gossip } from "../../support/command.js";
import { serveAdmin } from "../../support/scripted-admin.js";

test.each([
  ["members", "listMembers", "members", "address"],
  ["map list flags", "listMapEntries", "entries", "key"],
])("`gossip %s` prints all pages as one list", async (command, method, list, field) => {
  const pages = { "": ["a", "a"], a: ["b", "b"], b: ["c", ""] };
  await using agent = await serveAdmin({
    [method]: ({ after }) => ({ [list]: [{ [field]: pages[after][0] }], next: pages[after][1] }),
  });
  const { stdout } = await gossip([...command.split(" "), "--json", "--admin", agent.address]);
  expect(JSON.parse(stdout)[list].map((row) => row[field])).toEqual(["a", "b", "c"]);
});
