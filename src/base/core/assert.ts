// Assertions of invariants. They throw only in tests and simulations: in production, an exception in the middle of a
// state change could do more harm than the broken invariant.

let isEnabled = false;

export function enableAssertions(): void {
  isEnabled = true;
}

/** Whether assertions are enabled. Use it to skip an expensive check in production. */
export function isAsserting(): boolean {
  return isEnabled;
}

/**
 * Throws if assertions are enabled and `holds` is false. Assert only invariants that no input from other members can
 * break.
 */
export function assert(holds: boolean, invariant: string): void {
  if (!holds && isEnabled)
    throw new Error(`an invariant is broken, please report it: ${invariant}`);
}
