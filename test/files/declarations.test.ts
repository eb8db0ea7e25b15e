import { basename, resolve } from "node:path";
import { expect, test } from "vitest";
import { reachedDeclarations } from "../../scripts/build/declarations.js";

const TYPES = `/// <reference types="node" />
import type { Secret } from "./secret.js";
export declare class Internal { secret: Secret }
interface Part {}
export interface Public { part: Part }`;

/**
 * Returns the type declarations that the build would publish, keyed by file name. `index` is the source text of the
 * entry point.
 */
function shippedWith(index: string) {
  const files = { index, types: TYPES, secret: "export interface Secret {}" };
  const nameOf = (source: string) => basename(source, ".ts");
  const reached = reachedDeclarations([resolve("index.ts")], (source) => files[nameOf(source)]);
  return Object.fromEntries(Array.from(reached, ([source, text]) => [nameOf(source), text]));
}

test.each([
  'export { Public as Renamed } from "./types.js";',
  'import { Internal, Public as Local } from "./types.js"; export type Alias = Local;',
  'export declare const value: import("./types.js").Public;',
])(
  "the published type declarations contain only what is reachable from the entry point `%s`",
  (index) => {
    expect(shippedWith(index)).toEqual({
      index: `${index.replace(" Internal,", "")}\n`,
      types: `/// <reference types="node" />
interface Part {}
export interface Public { part: Part }
`,
    });
  },
);

test("a declaration file that is re-exported with `export *` is published completely, together with the files that it imports", () => {
  expect(shippedWith('export * from "./types.js";')).toMatchObject({
    types: `${TYPES}\n`,
    secret: "export interface Secret {}\n",
  });
});
