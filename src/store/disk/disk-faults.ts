// Classifies disk errors.

import { thrownCode } from "../../base/core/thrown.js";

export function lacksSpace(error: unknown): boolean {
  return thrownCode(error) === "ENOSPC" || thrownCode(error) === "EDQUOT";
}

/**
 * Whether the process has run out of file descriptors. This is usually a temporary flood of connections, and appends to
 * open files still work.
 */
export function lacksDescriptors(error: unknown): boolean {
  return thrownCode(error) === "EMFILE" || thrownCode(error) === "ENFILE";
}

/**
 * Runs `act`, and returns whether it succeeded. Use it where an error needs no report, because the journal already
 * reports a failing disk.
 */
export function succeeds(act: () => void): boolean {
  try {
    act();
    return true;
  } catch {
    return false;
  }
}
