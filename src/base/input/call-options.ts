// Checks the options of an API call. An unknown option causes a warning and not an error: it may be a typo, but it may
// also belong to another call that shares the same options object.

import { type Logger, SILENT_LOGGER, warnOnce } from "../logger.js";
import { mostLike } from "./typo-suggestions.js";
import { typeText } from "./wrong-input.js";

const NO_CALLBACK = "it calls no callback, so read its result with await or for await";

const LIFETIME = { option: "ttlMs", advice: "give ttlMs, in milliseconds" };
/** The option names of Redis clients, in lower case, each with our equivalent option and the advice to log. */
const REDIS_OPTIONS = new Map([
  ["ex", LIFETIME],
  ["px", LIFETIME],
  ["expiration", LIFETIME],
  ["nx", { option: "ifVersion", advice: "give ifVersion: 0" }],
  ["match", { option: "prefix", advice: "give prefix" }],
]);

const FLAG_ADVICE = 'give true or false, because even "false" counts as true';
/**
 * The options that callers may pass as a string by mistake, for example from `process.env`. Maps each option's name to
 * the advice that is logged in that case.
 */
const STRING_ADVICE = new Map([
  ["timeoutMs", "give a number"],
  ["idempotent", FLAG_ADVICE],
  ["untilRestart", "give true or false"],
]);

/**
 * Returns `options` without the properties that are not listed in `names`, and logs a warning for each such unknown
 * option.
 */
export function knownOptions<Options extends object>(
  call: string,
  options: Options,
  names: readonly string[],
  logger: Logger = SILENT_LOGGER,
): Options {
  // A falsy value, such as the result of `condition && { … }`, is a legitimate way to pass no options.
  if (!options) return options;
  if (typeof options !== "object" || Array.isArray(options)) {
    const advice =
      typeof options === "function" ? NO_CALLBACK : `give an object with ${names.join(", ")}`;
    warnOnce(logger, `${call} ignores ${typeText(options)} in place of its options: ${advice}`);
    return typeof options === "function" ? options : ({} as Options);
  }
  let hasOthers = false;
  for (const name in options) {
    const value = options[name];
    if (value === undefined) continue;
    if (!names.includes(name)) {
      hasOthers = true;
      warnOnce(logger, `${call} ignores the option ${name}: ${adviceFor(name, names)}`);
    } else if (typeof value === "string" && STRING_ADVICE.has(name)) {
      warnOnce(logger, `the option ${name} of ${call} is a string: ${STRING_ADVICE.get(name)}`);
    } else if (name === "signal" && value !== null && !("aborted" in Object(value))) {
      warnOnce(logger, `the option signal of ${call} is no AbortSignal: give controller.signal`);
    }
  }
  if (!hasOthers) return options;
  const given = names.filter((name) => name in Object(options));
  return Object.fromEntries(given.map((name) => [name, Reflect.get(options, name)])) as Options;
}

/**
 * Logs a warning if a call was given an extra argument in the style of a Redis client: a callback, a second key or a
 * flag.
 */
export function warnOfExtra(call: string, key: string, extra: unknown, logger: Logger): void {
  if (typeof extra === "function") warnOnce(logger, `${call} calls no callback: use its result`);
  // Do not warn if the call is used as a `forEach` callback, whose second argument is an index or the same key.
  else if (typeof extra === "string" && extra !== key)
    warnOnce(logger, `${call} ignores a further string: it takes one key, and no flags`);
}

function adviceFor(name: string, names: readonly string[]): string {
  const counterpart = REDIS_OPTIONS.get(name.toLowerCase());
  if (counterpart !== undefined && names.includes(counterpart.option)) return counterpart.advice;
  const likely = mostLike(name, names);
  return likely === undefined ? `it takes ${names.join(", ")}` : `is it ${likely}?`;
}
