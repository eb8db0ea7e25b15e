// Shares the state of shutdowns between all copies of this package, because a process has only one exit.

/**
 * Returns the value that the first copy of the package created under `name`. That copy may be of another release, so an
 * incompatible change of the value needs a new name.
 */
export function processWide<Value>(name: string, create: () => Value): Value {
  const key = Symbol.for(`gossip.shutdown.${name}`);
  if (!(key in globalThis)) Reflect.set(globalThis, key, create());
  return Reflect.get(globalThis, key);
}

/**
 * If release 0.9.0 of this package is also loaded, returns its set of running shutdowns. That release exits the process
 * when the set becomes empty.
 */
export function olderShutdowns():
  | (Pick<Set<object>, "add" | "delete"> & { isEmpty: boolean })
  | undefined {
  return Reflect.get(globalThis, Symbol.for("gossip.shutdown.running"));
}
