import { expect, test } from "vitest";
import { mistypedVariables } from "./settings-precedence.js";

test.each(["\ufeffGOSSIP_KEYS", "GOSSIP_KEYS ", "export GOSSIP_KEYS", "GOSSIP_\u200bKEYS"])(
  "an agent prints one hint that it ignores the environment variable %j, whose name has stray characters",
  (name) => {
    expect(mistypedVariables({ [name]: "secret", GOSSIP_NAME: "a" })).toEqual([
      expect.stringContaining("GOSSIP_KEYS is ignored"),
    ]);
  },
);
