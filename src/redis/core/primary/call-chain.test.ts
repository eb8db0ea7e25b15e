import { expect, test } from "vitest";
import { CallChain } from "./call-chain.js";

/** A chain in which these calls have run whole. */
function chainOf(...numbers) {
  const chain = new CallChain("start");
  for (const number of numbers) chain.add({ number, stopped: new Set(), overtakes: true });
  return chain;
}

test("a chain names the agent's start, because each start numbers its calls anew", () => {
  expect(new CallChain("second").startId).toBe("second");
});

test("a lane that follows no call may always run", () => {
  expect(chainOf().mayChain(0, "ticket")).toBe(true);
});

test("a lane may follow only a call that this primary has run", () => {
  const chain = chainOf(1, 3);
  expect([1, 2, 3].map((number) => chain.mayChain(number, "ticket"))).toEqual([true, false, true]);
});

test("a stopped lane must not be followed, but the other lanes of its call may", () => {
  const chain = chainOf();
  chain.add({ number: 1, stopped: new Set(["stopped"]), overtakes: false });
  expect([chain.mayChain(1, "stopped"), chain.mayChain(1, "other")]).toEqual([false, true]);
});

test("only the latest 32 calls may be followed", () => {
  const chain = chainOf(1, 2, 33);
  expect([chain.mayChain(1, "ticket"), chain.mayChain(2, "ticket")]).toEqual([false, true]);
  expect([chain.hasOvertaken(1), chain.hasOvertaken(2)]).toEqual([false, true]);
});

test("a call has overtaken earlier writes only if it has run and says so", () => {
  const chain = chainOf(1);
  chain.add({ number: 2, stopped: new Set(), overtakes: false });
  expect([1, 2, 3].map((number) => chain.hasOvertaken(number))).toEqual([true, false, false]);
});

test("a call is outdated once a later call has run, in whatever order they arrived", () => {
  const chain = chainOf(5, 3);
  expect([4, 5, 6].map((number) => chain.isOutdated(number))).toEqual([true, false, false]);
});
