import { expect, test } from "vitest";
import { resolveOptions } from "../../peer/options/options.js";

const [address, unknown] = ["127.0.0.1:0", "check its spelling"];

test.each<[object, string]>([
  [{ adress: address }, "adress is not an option of a peer: is it address?"],
  [{ address, pingPeriod: 5 }, "is it pingPeriodMs?"],
  [
    { address, limits: { maxMember: 5 } },
    "limits.maxMember is not an option of a peer: is it maxMembers?",
  ],
  [{ address, zebra: 1 }, unknown],
])(
  "an unknown option in the peer options %j causes an error that helps to correct the spelling",
  (options, advice) => {
    expect(() => resolveOptions(options as { address: string })).toThrow(advice);
  },
);
