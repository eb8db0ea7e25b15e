import { expect, test } from "vitest";
import { DEFAULT_LIMITS } from "../limits.js";
import { CallerAccounts, callerAt } from "./caller-accounts.js";

test("CallerAccounts reports each throttled remote caller to its callback, and counts throttling events per resource", () => {
  const told: string[] = [];
  const limits = {
    ...DEFAULT_LIMITS,
    maxRequestsOfAllPerSecond: 4,
    maxInflatedBytesPerSecond: 100,
    maxUnfinishedBytes: 10,
  };
  const accounts = new CallerAccounts(limits, 0, (...what) => told.push(what.join()));
  const inflation = accounts.inflationOf("a", () => 0);
  expect(inflation.isOpen()).toBe(true);
  inflation.onInflated(100);
  expect(inflation.isOpen()).toBe(false);
  expect(accounts.takeRequest("b", 4, 0)).toBe(true);
  expect(accounts.takeRequest("b", 1, 0)).toBe(false);
  accounts.unfinishedBytes.hold({ letGo: () => {} }, "c", 11);
  expect(told).toEqual(["a,inflatedBytes", "b,requests", "c,unfinishedBytes"]);
  expect(accounts.heldBack).toMatchObject({ inflatedBytes: 1, requests: 1, unfinishedBytes: 1 });
  expect(accounts.queues(0)).toMatchObject({
    inflatedBytes: { length: 100, limit: 100 },
    requests: { length: 4, limit: 4 },
    unfinishedBytes: { length: 0, limit: 10 },
  });
});

test.each([
  ["10.0.0.1", "10.0.0.1"],
  ["::ffff:10.0.0.1", "10.0.0.1"],
  ["2001:db8:1:2:3:4:5:6", "2001:db8:1:2::/64"],
  ["2001:db8::6", "2001:db8:0:0::/64"],
  ["::1", "0:0:0:0::/64"],
  ["fe80::1%eth0", "fe80:0:0:0::/64"],
])(
  "the resource use of a remote caller at the IP address %s is charged to the account %s",
  (ip, caller) => {
    expect(callerAt(ip)).toBe(caller);
  },
);
