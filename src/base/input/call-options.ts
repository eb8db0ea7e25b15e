// Checks the options of an API call. A call that ignored an option would do something else than its caller expects.

import { GossipError } from "../core/errors.js";
import { mostLike } from "./typo-suggestions.js";
import { typeText } from "./wrong-input.js";

const NO_CALLBACK = "it calls no callback, so read its result with await or for await";

/** Our options, each with the options of Redis clients that it replaces, in lower case. */
const REDIS_COUNTERPARTS = [
  {
    option: "ttlMs",
    replaces: /^([ep]x(at)?|ttl|keepttl|expir(e|es|y|ation))$/,
    advice: "give ttlMs, a duration in milliseconds",
  },
  {
    option: "ifVersion",
    replaces: /^([nx]x|condition)$/,
    advice: "give ifVersion: 0 for a new key, or the version of an existing entry",
  },
  { option: "prefix", replaces: /^(match|pattern)$/, advice: "give prefix" },
];

/** The options that callers may pass as a string by mistake, for example from `process.env`. */
const STRING_ADVICE = new Map([
  ["timeoutMs", "give a number"],
  ["idempotent", "give true or false"],
  ["untilRestart", "give true or false"],
]);

/**
 * Returns `options`, if they have only the properties that are listed in `names`.
 *
 * @throws GossipError INVALID_OPTION
 */
export function knownOptions<Options extends object>(
  call: string,
  options: Options,
  names: readonly string[],
): Options {
  // A falsy value, such as the result of `condition && { … }`, is a legitimate way to pass no options.
  if (!options) return options;
  if (typeof options !== "object" || Array.isArray(options))
    throw notAnObject(call, options, names);
  for (const name in options) {
    const value = options[name];
    if (value === undefined) continue;
    if (!names.includes(name))
      throw invalid(`${call} has no option ${name}: ${adviceFor(name, names)}`);
    if (typeof value === "string" && STRING_ADVICE.has(name))
      throw invalid(`the option ${name} of ${call} is a string: ${STRING_ADVICE.get(name)}`);
    if (name === "signal" && value !== null && !("aborted" in Object(value)))
      throw invalid(`the option signal of ${call} is no AbortSignal: give controller.signal`);
  }
  return options;
}

/** Checks the options of a call that returns a promise, and then runs it. A refusal rejects that promise. */
export function withKnownOptions<Result>(
  call: string,
  options: object,
  names: readonly string[],
  run: () => Promise<Result>,
): Promise<Result> {
  try {
    knownOptions(call, options, names);
  } catch (error) {
    return Promise.reject(error);
  }
  return run();
}

/** The error for a value in place of a call's options. */
export function notAnObject(call: string, given: unknown, names: readonly string[]): GossipError {
  const ofRedis = typeof given === "string" ? redisAdviceFor(given, names) : undefined;
  const advice = typeof given === "function" ? NO_CALLBACK : ofRedis;
  const message = `the options of ${call} must be an object with ${names.join(" or ")}, not ${typeText(given)}`;
  return invalid(advice === undefined ? message : `${message}: ${advice}`);
}

/**
 * Refuses an extra argument in the style of a Redis client: a callback, a second key or a flag. It accepts the index or
 * the repeated key that `forEach` passes.
 *
 * @throws GossipError INVALID_OPTION
 */
export function refuseExtra(call: string, key: string, extra: unknown): void {
  if (typeof extra === "function") throw invalid(`${call} calls no callback: use its result`);
  if (typeof extra === "string" && extra !== key)
    throw invalid(`${call} takes one key, and no flags: remove the further string`);
}

function adviceFor(name: string, names: readonly string[]): string {
  const likely = mostLike(name, names);
  const guess = likely === undefined ? `it takes ${names.join(", ")}` : `is it ${likely}?`;
  return redisAdviceFor(name, names) ?? guess;
}

function redisAdviceFor(name: string, names: readonly string[]): string | undefined {
  return REDIS_COUNTERPARTS.find(
    ({ option, replaces }) => names.includes(option) && replaces.test(name.toLowerCase()),
  )?.advice;
}

function invalid(message: string): GossipError {
  return new GossipError("INVALID_OPTION", message);
}
