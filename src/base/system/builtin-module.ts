// Loads a built-in Node module on demand, in a way that bundlers do not detect. It avoids `import()`, which fails in a
// `node:vm` context.

import { Module } from "node:module";

/** Uses `process.getBuiltinModule`, and falls back to `require` before Node.js 20.16, which lacks that function. */
export const builtinModule: typeof process.getBuiltinModule = (id: string) =>
  process.getBuiltinModule?.(id) ?? new Module("").require(id);
