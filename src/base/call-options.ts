// Checks the options of a peer's methods. An unknown option is a typo, and ignoring it would make the call do
// more than intended: ask all members, or wait for ever.

import { GossipError } from "./core/errors.js";
import { mostLike } from "./typo-suggestions.js";

/**
 * Returns the options if each is among the `names` that this call takes.
 *
 * @throws GossipError INVALID_OPTION
 */
export function knownOptions<Options extends object>(
  options: Options,
  names: readonly string[],
): Options {
  for (const name in options) {
    if (!names.includes(name) && options[name] !== undefined) throw unknownOption(name, names);
  }
  return options;
}

/** The error for an option that there is not, with the one that may be meant. */
export function unknownOption(name: string, known: readonly string[]): GossipError {
  const likely = mostLike(name, known);
  const advice = likely === undefined ? `there are ${known.join(", ")}` : `is it ${likely}?`;
  return new GossipError("INVALID_OPTION", `${name} is no option here: ${advice}`);
}
