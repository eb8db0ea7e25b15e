// Turns a TypeScript block of a document into arguments for Node.js.

import { transformSync } from "esbuild";

export function runnable(program: string): string[] {
  return ["--input-type=module", "--eval", transformSync(program, { loader: "ts" }).code];
}
