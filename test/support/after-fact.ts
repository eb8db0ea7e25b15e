// Lets a test break a module of the core on purpose.

import type { FactHandlers, Module } from "../../src/membership/core/links/module.js";

/** Runs `more` after the module's own handler of that fact. Call it before the node is wired. */
export function after<Type extends keyof FactHandlers>(
  module: Module,
  type: Type,
  more: FactHandlers[Type],
): void {
  const handle = module.facts[type];
  module.facts[type] = (fact, now) => {
    handle?.(fact, now);
    more(fact, now);
  };
}
