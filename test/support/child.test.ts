import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { fork, start, startNode } from "./child.js";
import { testFolder } from "./folder.js";

test("the Child test helper's call() waits for a child process that is still starting, and returns its values and errors", async () => {
  const file = join(testFolder(), "child.mts");
  writeFileSync(
    file,
    `import { serve } from ${JSON.stringify(new URL("child.ts", import.meta.url))};
    await new Promise((resolve) => setTimeout(resolve, 50));
    serve({
      add: async (a, b) => a + b,
      fail() { throw Object.assign(new Error("refused"), { code: "NO" }); },
      exit: () => process.exit(3),
    });`,
  );
  await using child = fork(file);
  expect(await Promise.all([child.call("add", 1, 2), child.call("add", 3, 4)])).toEqual([3, 7]);
  await expect(child.call("fail")).rejects.toMatchObject({ message: "refused", code: "NO" });
  await expect(child.call("exit")).rejects.toThrow("ended with 3");
});

test("the Child test helper rejects a wait for an output line if the child exits without printing it, and the error includes the child's stderr", async () => {
  const child = startNode(["--eval", 'console.log("a\\nb"); console.error("broken")']);
  expect(await child.lines.next((line) => line === "b")).toBe("b");
  expect(await child.lines.next()).toBe("a");
  await expect(child.lines.next()).rejects.toThrow("ended with 0\nbroken");
});

test("the Child test helper reports ENOENT in stderr for a program that does not exist", async () => {
  expect((await start("no-such-program").ended).stderr).toContain("ENOENT");
});
