// Validates the adapters' options, so that an invalid value fails at startup and not during a shutdown or a call.

import { GossipError } from "../../base/core/errors.js";
import { optionText } from "../../base/input/wrong-input.js";
import { MAX_TIMER_MS } from "../../base/platform-timers.js";

/**
 * Throws unless `isValid` is true. The error names the option, and uses `advice` to describe a valid value.
 *
 * @throws GossipError INVALID_OPTION
 */
export function checkOption(name: string, isValid: boolean, advice: string): void {
  if (!isValid) throw new GossipError("INVALID_OPTION", `${name} is invalid: give ${advice}`);
}

/**
 * Checks that an option is either undefined or a duration in milliseconds that a timer supports.
 *
 * @throws GossipError INVALID_OPTION
 */
export function checkDuration(name: string, ms: number | undefined): void {
  const isValid = ms === undefined || (typeof ms === "number" && ms >= 0 && ms <= MAX_TIMER_MS);
  checkOption(name, isValid, `milliseconds from 0 to ${MAX_TIMER_MS}, not ${optionText(ms)}`);
}
