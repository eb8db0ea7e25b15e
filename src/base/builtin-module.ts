// Loads one of Node's modules late, unseen by bundlers, and without `import()`, which fails in a `node:vm` context.

import { Module } from "node:module";

/** Node.js has `getBuiltinModule` from 20.16 on. */
export const builtinModule: typeof process.getBuiltinModule = (id: string) =>
  process.getBuiltinModule?.(id) ?? new Module("").require(id);
