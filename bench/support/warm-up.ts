// V8 optimises a long path only after tens of thousands of calls. A fixed, short warm-up would compare its compilers.

/** A rate is steady once this many steps in a row have not beaten the best earlier step by `GAIN`. */
const STEADY_STEPS = 3;
const GAIN = 1.05;
/** A rate rises in jumps, and noise can hide one, so the first steps prove nothing. */
const MIN_STEPS = 7;

/**
 * Node's flags for a process that is idle during the turns of others. V8 would shrink its heap then, which discards the
 * optimised code of every function that handles short-lived objects.
 */
export const STAY_WARM = ["--no-memory-reducer"];

/** Repeats `step`, which returns a rate, until that rate has stopped rising. */
export async function warmUp(step: () => Promise<number>): Promise<void> {
  let best = 0;
  let steadySteps = 0;
  for (let steps = 0; steps < MIN_STEPS || steadySteps < STEADY_STEPS; steps += 1) {
    const rate = await step();
    steadySteps = rate > GAIN * best ? 0 : steadySteps + 1;
    best = Math.max(best, rate);
  }
}
