// V8 optimises a long path only after tens of thousands of calls. A fixed, short warm-up would compare its compilers.

/** The rates are steady once this many steps in a row have not beaten the best earlier step by `GAIN`. */
const STEADY_STEPS = 3;
const GAIN = 1.05;
/** A rate rises in jumps, and noise can hide one, so the first steps prove nothing. */
const MIN_STEPS = 7;

/**
 * Repeats `step` until no contender's rate rises any more. Each step must run all contenders and return their rates,
 * because V8 discards optimised code in a process that rests while the others warm up.
 */
export async function warmUp(step: () => Promise<readonly number[]>): Promise<void> {
  let best: readonly number[] = [];
  let steadySteps = 0;
  for (let steps = 0; steps < MIN_STEPS || steadySteps < STEADY_STEPS; steps += 1) {
    const rates = await step();
    const hasRisen = rates.some((rate, index) => rate > GAIN * (best[index] ?? 0));
    steadySteps = hasRisen ? 0 : steadySteps + 1;
    best = rates.map((rate, index) => Math.max(rate, best[index] ?? 0));
  }
}
