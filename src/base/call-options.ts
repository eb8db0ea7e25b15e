// Checks the options of a call. One that the call does not use may be a typo, or may belong to another call that
// shares the object, so it causes a warning and no error.

import { type Logger, SILENT_LOGGER, warnOnce } from "./logger.js";
import { mostLike } from "./typo-suggestions.js";

/** Returns the options that are among the `names` of this call, and warns of the others. */
export function knownOptions<Options extends object>(
  call: string,
  options: Options,
  names: readonly string[],
  logger: Logger = SILENT_LOGGER,
): Options {
  let hasOthers = false;
  for (const name in options) {
    if (names.includes(name) || options[name] === undefined) continue;
    hasOthers = true;
    const likely = mostLike(name, names);
    const advice = likely === undefined ? `it takes ${names.join(", ")}` : `is it ${likely}?`;
    warnOnce(logger, `${call} ignores the option ${name}: ${advice}`);
  }
  if (!hasOthers) return options;
  const given = names.filter((name) => name in Object(options));
  return Object.fromEntries(given.map((name) => [name, Reflect.get(options, name)])) as Options;
}
