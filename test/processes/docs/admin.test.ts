// Checks that docs/reference/admin-api.md lists every GET route in plain-routes.ts.

import { expect, test } from "vitest";
import { read, tableRows } from "../../support/markdown.js";

test("docs/reference/admin-api.md lists each GET route in plain-routes.ts with the RPC method that serves it", () => {
  const documented = tableRows(read("docs/reference/admin-api.md"), "path").map((row) =>
    row.slice(0, 2),
  );
  const routes = Array.from(
    read("src/agent/admin/protocols/plain-routes.ts").matchAll(
      /Route\(\s*"([^"]+)",\s*method\.(\w)(\w+)/g,
    ),
    ([, path, first = "", rest = ""]) => [path, first.toUpperCase() + rest],
  );
  expect(routes.length).toBeGreaterThan(0);
  expect(documented.sort()).toEqual(routes.sort());
});
