// Adds a counter to every loop of the Lua engine, so that the agent can stop a script that runs for too long.
//
// Lua's own hook would miss a loop in a C function, such as a pattern that backtracks. The timeout of `node:vm` would
// start a thread for each batch, which takes longer than most scripts.

import { readFileSync } from "node:fs";
import loadWabt from "wabt";

/** Only this file of the package is used. */
export const LUA_ENGINE = "node_modules/lua-redis-wasm/dist/redis_lua.wasm";

/** The engine calls its import `host_tick` after this many iterations of any loops. */
const ITERATIONS = 1_000;

const IMPORT = `(import "env" "host_tick" (func $tick))`;
const COUNTER = `(global $left (mut i32) (i32.const ${ITERATIONS}))`;
const COUNT_DOWN = `
  (global.set $left (i32.sub (global.get $left) (i32.const 1)))
  (if (i32.eqz (global.get $left))
    (then (global.set $left (i32.const ${ITERATIONS})) (call $tick)))`;

export async function luaEngineWithTicks(): Promise<Uint8Array> {
  const wabt = await loadWabt();
  const original = wabt.readWasm(readFileSync(LUA_ENGINE), {});
  // With names in place of indexes, the text can take another import and another global.
  original.generateNames();
  original.applyNames();
  const text = original
    .toText({})
    .replace("(import ", (first) => `${IMPORT} ${first}`)
    .replace("(export ", (first) => `${COUNTER} ${first}`)
    .replace(/^ *loop .*$/gm, (loop) => loop + COUNT_DOWN);
  return wabt.parseWat(LUA_ENGINE, text).toBinary({}).buffer;
}
