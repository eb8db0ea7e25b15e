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
  "the error for the peer options %j advises how to correct the unknown option",
  (options, advice) => {
    expect(() => resolveOptions(options as { address: string })).toThrow(advice);
  },
);
