// Skips a build step whose files are as the step last left them.

import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { isDeclaration } from "./build/dist.js";
import { filesIn } from "./files-in.js";

interface Step {
  readonly name: string;
  readonly inputs: readonly string[];
  /** The folder that the step writes. It is compared too, because a checkout of an older commit may replace it. */
  readonly output: string;
  run(): void | Promise<void>;
}

export async function whenChanged({ name, inputs, output, run }: Step): Promise<void> {
  for (const folder of [".cache", output]) mkdirSync(folder, { recursive: true });
  const hashFile = `.cache/${name}.sha256`;
  // The inputs are read before the step runs, so that an edit during the step counts as a change.
  const inputHash = hashOf(inputs);
  // The declarations in dist/ come from a later step.
  const currentHash = (): string =>
    inputHash + hashOf(filesIn(output).filter((path) => !isDeclaration(path)));
  if (existsSync(hashFile) && readFileSync(hashFile, "utf8") === currentHash()) return;
  await run();
  writeFileSync(hashFile, currentHash());
}

function hashOf(files: readonly string[]): string {
  const hash = createHash("sha256");
  for (const file of files) hash.update(file).update(readFileSync(file));
  return hash.digest("hex");
}
