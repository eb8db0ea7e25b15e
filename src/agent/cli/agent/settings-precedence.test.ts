import { expect, test } from "vitest";
import { mistypedVariables } from "./settings-precedence.js";

test.each(["\ufeffGOSSIP_KEYS", "GOSSIP_KEYS ", "export GOSSIP_KEYS", "GOSSIP_\u200bKEYS"])(
  "an agent gives exactly one hint about the stray characters in the environment variable name %j",
  (name) => {
    expect(mistypedVariables({ [name]: "secret", GOSSIP_NAME: "a" })).toEqual([
      expect.stringContaining("GOSSIP_KEYS is ignored"),
    ]);
  },
);
