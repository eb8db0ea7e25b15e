// Shares state between all copies of this package in a process, such as its ES module and its CommonJS build.

/** Returns the value that the first copy of the package created under `name`. */
export function processWide<Value>(name: string, create: () => Value): Value {
  const key = Symbol.for(`gossip.${name}`);
  if (!(key in globalThis)) Reflect.set(globalThis, key, create());
  return Reflect.get(globalThis, key);
}
