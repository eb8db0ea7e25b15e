import { expect, test } from "vitest";
import { mistypedVariables } from "./settings-precedence.js";

test.each(["\ufeffGOSSIP_KEYS", "GOSSIP_KEYS ", "export GOSSIP_KEYS", "GOSSIP_\u200bKEYS"])(
  "gives exactly one hint for the stray characters in the variable name %j",
  (name) => {
    expect(mistypedVariables({ [name]: "secret", GOSSIP_NAME: "a" })).toEqual([
      expect.stringContaining("GOSSIP_KEYS is ignored"),
    ]);
  },
);
