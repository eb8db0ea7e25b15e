// Finds `GOSSIP_` environment variables whose names contain stray characters, such as a
// byte-order mark from an editor or an env file.

import { GossipError } from "../../base/core/errors.js";
import type { Variables } from "./setting-types.js";

/**
 * Matches invisible characters, such as byte-order marks and zero-width spaces, which can appear anywhere in a name.
 */
const INVISIBLE = /\p{Default_Ignorable_Code_Point}/gu;
const SETTING_NAME = /\bGOSSIP[\W_]+(\w+)/;

/** Whether a variable's name has a character other than ASCII letters, digits and underscores. */
export function hasStrayCharacters(name: string): boolean {
  return /\W/.test(name);
}

/**
 * Refuses a `GOSSIP_` variable with stray characters in its name. The error never quotes the whole name, because a
 * malformed line in an env file may put a secret there.
 *
 * @throws GossipError INVALID_OPTION
 */
export function refuseStrayCharacters(variables: Variables): void {
  for (const name of Object.keys(variables)) {
    const [, setting] = SETTING_NAME.exec(name.replace(INVISIBLE, "")) ?? [];
    const [stray] = /\W/u.exec(name) ?? [];
    // Accept a comment line of an env file that has become a variable, and a stray name beside the correct name.
    if (setting === undefined || stray === undefined || /#.*$/.test(name)) continue;
    if (variables[`GOSSIP_${setting}`] !== undefined) continue;
    const message = `the name of a variable looks like GOSSIP_${setting}, but has ${characterText(stray)}`;
    throw new GossipError("INVALID_OPTION", message);
  }
}

function characterText(character: string): string {
  if (character === "\ufeff") return "a byte-order mark: save its file as UTF-8 without one";
  const code = (character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, "0");
  return `the stray character U+${code}: write only the name before the "="`;
}
