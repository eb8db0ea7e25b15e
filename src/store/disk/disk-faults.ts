// Sorts the errors of a disk.

import { thrownCode } from "../../base/core/thrown.js";

export function lacksSpace(error: unknown): boolean {
  return thrownCode(error) === "ENOSPC" || thrownCode(error) === "EDQUOT";
}

/** A flood of connections passes, and appends go on meanwhile. */
export function lacksDescriptors(error: unknown): boolean {
  return thrownCode(error) === "EMFILE" || thrownCode(error) === "ENFILE";
}

/** For a step whose failure needs no report, because the journal reports a disk that fails. */
export function succeeds(act: () => void): boolean {
  try {
    act();
    return true;
  } catch {
    return false;
  }
}
