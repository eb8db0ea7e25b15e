// A mock DNS resolver. Each lookup stays pending until the test supplies its result.

import { NameResolver } from "../../src/transport/dns/name-resolver.js";
import { eventually } from "./eventually.js";

type OnEnd = (addresses: readonly string[], code: string | undefined) => void;

/** A pending lookup of one name. */
interface TestLookup {
  readonly name: string;
  readonly onEnds: Map<4 | 6, OnEnd>;
  isCancelled: boolean;
}

/** A mock DNS resolver, together with its pending lookups. */
export class TestNames {
  readonly lookups: TestLookup[] = [];
  readonly resolver: NameResolver;

  /** `hosts` is the content of the mocked hosts file. */
  constructor(hosts: Readonly<Record<string, readonly string[]>> = {}) {
    this.resolver = new NameResolver({
      files: { addressesOf: (name) => hosts[name] ?? [], candidatesOf: (name) => [name] },
      newQueries: () => {
        const mine: TestLookup[] = [];
        return {
          query: (name, family, onEnd) => {
            const known = mine.find((lookup) => lookup.name === name);
            const lookup = known ?? { name, onEnds: new Map(), isCancelled: false };
            lookup.onEnds.set(family, onEnd);
            if (known !== undefined) return;
            mine.push(lookup);
            this.lookups.push(lookup);
          },
          cancel: () => {
            for (const lookup of mine) lookup.isCancelled = true;
          },
        };
      },
    });
  }

  /**
   * Waits for the oldest pending lookup, and completes it with `addresses`. Without addresses, the lookup fails with
   * ENOTFOUND.
   */
  async find(...addresses: readonly string[]): Promise<void> {
    const { onEnds } = await eventually(() => {
      const lookup = this.lookups.shift();
      if (lookup !== undefined) return lookup;
      throw new Error("nothing is being looked up");
    });
    for (const family of [4, 6] as const) {
      const found = addresses.filter((address) => address.includes(":") === (family === 6));
      onEnds.get(family)?.(found, found.length === 0 ? "ENOTFOUND" : undefined);
    }
  }
}
