// Lets an application supply its own function for resolving host names, which is used in place of the hosts file and
// DNS.

import { isIP } from "node:net";
import { thrownCode, thrownText } from "../../base/core/thrown.js";
import type { NameSources } from "./name-resolver.js";

/**
 * Resolves a host name to IP addresses. For an unknown name it resolves with an empty array, or rejects with the
 * reason.
 */
export type Lookup = (name: string) => Promise<readonly string[]>;

type OnEnd = (addresses: readonly string[], code: string | undefined) => void;

/** Adapts the application's `lookup` function for use by a `NameResolver`. @internal */
export function sourcesOf(lookup: Lookup): NameSources {
  return {
    // For a name that ends with a dot, also try the name without that dot. The application's `lookup` may know only
    // that form.
    files: {
      addressesOf: () => [],
      candidatesOf: (name) => [...new Set([name, name.replace(/\.$/, "")])],
    },
    newQueries: () => {
      let isOver = false;
      const ask = async (name: string, onEnd: OnEnd): Promise<void> => {
        let found: readonly string[] = [];
        let code: string | undefined;
        try {
          found = (await lookup(name)).filter((address) => isIP(address) !== 0);
        } catch (error) {
          code = thrownCode(error) ?? thrownText(error);
        }
        if (!isOver) onEnd(found, code);
      };
      return {
        // `lookup` returns both address families at once, so call it only for the IPv4 query.
        query: (name, family, onEnd) => {
          if (family === 4) void ask(name, onEnd);
          else onEnd([], undefined);
        },
        cancel: () => {
          isOver = true;
        },
      };
    },
  };
}
