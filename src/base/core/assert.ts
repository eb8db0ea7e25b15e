// Checks of invariants. They fail only in tests and simulations: in production, an exception in the middle of a step
// could do more harm than the fault.

let isEnabled = false;

export function enableAssertions(): void {
  isEnabled = true;
}

/** Guards a check that takes more than a few comparisons. */
export function isAsserting(): boolean {
  return isEnabled;
}

/** The invariant must hold whatever other members send. */
export function assert(holds: boolean, invariant: string): void {
  if (!holds && isEnabled)
    throw new Error(`an invariant is broken, please report it: ${invariant}`);
}
