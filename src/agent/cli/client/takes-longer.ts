// Notices that a call is slow, without cancelling it.

/** Resolves with whether `work` is still pending after `durationMs`. Rejects if `work` fails before then. */
export function takesLonger(work: Promise<unknown>, durationMs: number): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(resolve, durationMs, true);
    work.finally(() => clearTimeout(timer)).then(() => resolve(false), reject);
  });
}
