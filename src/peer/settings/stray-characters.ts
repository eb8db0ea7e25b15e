// Finds `GOSSIP_` environment variables that the library ignores because their names contain stray characters, such as
// a byte-order mark from an editor or an env file.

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
 * Returns a warning for each `GOSSIP_` variable with stray characters in its name. A warning never quotes the whole
 * name, because a malformed line in an env file may put a secret there.
 */
export function strayCharacterHints(variables: Variables): string[] {
  return Object.keys(variables).flatMap((name) => {
    const [, setting] = SETTING_NAME.exec(name.replace(INVISIBLE, "")) ?? [];
    const [stray] = /\W/u.exec(name) ?? [];
    if (setting === undefined || stray === undefined) return [];
    return `a variable that looks like GOSSIP_${setting} is ignored, because its name has ${characterText(stray)}`;
  });
}

function characterText(character: string): string {
  if (character === "\ufeff") return "a byte-order mark: save its file as UTF-8 without one";
  const code = (character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, "0");
  return `the stray character U+${code}: write only the name before the "="`;
}
