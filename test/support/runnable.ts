// Turns a TypeScript code block from the documentation into command-line arguments with which Node.js runs it.

import { transformSync } from "esbuild";

export function runnable(program: string): string[] {
  return ["--input-type=module", "--eval", transformSync(program, { loader: "ts" }).code];
}
