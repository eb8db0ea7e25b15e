// Tests commands whose output goes to a full disk. They must fail with a one-line error and the right exit code.

import { spawnSync } from "node:child_process";
import { closeSync, openSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { needsLinux } from "../../support/platform.js";
import { testEach } from "../../support/test-sets.js";

const MAIN = fileURLToPath(new URL("../../../dist/cli/main.js", import.meta.url));

test("a failed CLI command keeps its exit code when its error message cannot be written to a full disk", () => {
  needsLinux("/dev/full");
  const full = openSync("/dev/full", "w");
  const { status } = spawnSync(process.execPath, [MAIN, "bogus"], {
    stdio: ["ignore", "ignore", full],
  });
  closeSync(full);
  expect(status).toBe(2);
});

testEach({
  quick: [["its help", ["--help"]]],
  slow: [["a completion script", ["completion", "bash"]]],
})("the CLI fails with a one-line error when it cannot write %s to a full disk", (_what, argv) => {
  needsLinux("/dev/full");
  const full = openSync("/dev/full", "w");
  const { status, stderr } = spawnSync(process.execPath, [MAIN, ...argv], {
    stdio: ["ignore", full, "pipe"],
    encoding: "utf8",
  });
  closeSync(full);
  expect(stderr).toMatch(/^gossip: the output cannot be written: ENOSPC.*\n$/);
  expect(status).toBe(1);
});
