// Patches the Lua engine, so that the agent can pause a script anywhere, and stop one that runs for too long.
//
// Every loop gets a counter, because Lua's own hook would miss a loop in a C function, such as a pattern that
// backtracks. A pause suspends the WebAssembly stack, which works within `pcall` and iterators too, where a Lua
// coroutine cannot yield. That stack must have no JavaScript frames, so Lua's errors become WebAssembly exceptions.

import { readFileSync } from "node:fs";
import loadWabt from "wabt";

/** Only this file of the package is used. */
export const LUA_ENGINE = "node_modules/lua-redis-wasm/dist/redis_lua.wasm";

/** The engine calls its import `host_tick` after this many iterations of any loops. */
const ITERATIONS = 1_000;

/** `host_tick` and `host_command` return whether to pause. A command that has paused is called again. */
const IMPORTS = `
  (import "env" "host_tick" (func $host_tick (result i32)))
  (import "env" "host_command" (func $host_command (param i32 i32) (result i32)))
  (import "env" "host_pause" (func $host_pause))`;

const DEFINITIONS = `
  (global $left (mut i32) (i32.const ${ITERATIONS}))
  (func $tick
    (global.set $left (i32.const ${ITERATIONS}))
    (if (call $host_tick) (then (call $host_pause))))
  (func $command (param $result i32) (param $words i32) (param $length i32)
    (loop $again
      (if (call $host_command (local.get $result) (local.get $words))
        (then (call $host_pause) (br $again))))
    (call $tick))

  (tag $long_jump)
  (func $protected_call (param $function i32) (param $a i32) (param $b i32) (local $stack i32)
    (local.set $stack (call $emscripten_stack_get_current))
    (block $caught
      (try_table (catch $long_jump $caught)
        (call_indirect (param i32 i32) (local.get $a) (local.get $b) (local.get $function)))
      (return))
    (call $_emscripten_stack_restore (local.get $stack))
    (call $setThrew (i32.const 1) (i32.const 0)))

  (func $truncate_as_x86 (param $number f64) (result i32)
    (select
      (i32.trunc_sat_f64_s (local.get $number))
      (i32.const -2147483648)
      (f64.lt (local.get $number) (f64.const 2147483648))))`;

const COUNT_DOWN = `
  (global.set $left (i32.sub (global.get $left) (i32.const 1)))
  (if (i32.eqz (global.get $left)) (then (call $tick)))`;

const PATCHES: readonly (readonly [found: RegExp, replace: (found: string) => string])[] = [
  [/^ *loop .*$/gm, (loop) => loop + COUNT_DOWN],
  [/call \$env\.host_redis_p?call/g, () => "call $command"],
  [/call \$env\.invoke_vii/, () => "call $protected_call"],
  [/call \$env\._emscripten_throw_longjmp/, () => "throw $long_jump"],
  // The memory begins at 32 MiB, and the agent decides how far it grows.
  [/\(memory \$memory 1024 1024\)/, () => "(memory $memory 512)"],
  // cjson converts a table's highest key to an int. Valkey writes a table with a key from 2^31 on as an object, because
  // that conversion overflows.
  [
    /i32\.trunc_sat_f64_s(?=(\s+local\.get \S+){3}\s+f64\.convert_i32_s\s+f64\.gt\s+select)/,
    () => "call $truncate_as_x86",
  ],
  [/\(import /, (first) => `${IMPORTS} ${first}`],
  [/\(export /, (first) => `${DEFINITIONS} ${first}`],
];

export async function patchedLuaEngine(): Promise<Uint8Array> {
  const wabt = await loadWabt();
  const original = wabt.readWasm(readFileSync(LUA_ENGINE), {});
  // With names in place of indexes, the text can take further imports and globals.
  original.generateNames();
  original.applyNames();
  let text = original.toText({});
  for (const [found, replace] of PATCHES) {
    if (text.search(found) < 0) throw new Error(`the Lua engine no longer has ${found}`);
    text = text.replace(found, replace);
  }
  return wabt.parseWat(LUA_ENGINE, text, { exceptions: true }).toBinary({}).buffer;
}
