// Pending calls: each ends once, and a member has one exchange of the rotation at a time.

import { expect, test } from "vitest";
import { DEFAULT_LIMITS } from "../base/limits.js";
import { DEFAULT_TIMING } from "../base/shared-timing.js";
import { Calls } from "./calls.js";
import type { CallPurpose } from "./legacy-io.js";
import { LegacyState } from "./legacy-state.js";

/** Calls, with helpers that return the id of a new call. */
function newCalls() {
  const options = { address: "own:1", info: { name: "" }, version: 0, random: Math.random };
  const state = new LegacyState({ ...options, limits: DEFAULT_LIMITS, timing: DEFAULT_TIMING }, 0);
  const calls = new Calls(state);
  const lastId = (): number => {
    const effect = state.effects.at(-1);
    return effect !== undefined && "callId" in effect ? effect.callId : 0;
  };
  const begin = (address: string, purpose: CallPurpose): number => {
    calls.exchange(address, purpose, 0);
    return lastId();
  };
  return { calls, begin, lastId };
}

test("a call is pending until it ends", () => {
  const { calls, begin } = newCalls();
  const callId = begin("a", { type: "dial" });
  expect(calls.size).toBe(1);
  const call = { callId, address: "a", purpose: { type: "dial" }, isPing: false };
  expect(calls.end(callId)).toMatchObject(call);
  expect(calls.size).toBe(0);
});

test("a call ends only once, and an unknown call cannot end", () => {
  const { calls, begin } = newCalls();
  const callId = begin("a", { type: "dial" });
  calls.end(callId);
  expect(calls.end(callId)).toBeUndefined();
  expect(calls.end(12_345)).toBeUndefined();
  expect(calls.size).toBe(0);
});

test("calls have distinct ids, even to the same address", () => {
  const { calls, begin, lastId } = newCalls();
  const first = begin("a", { type: "seed", seed: "name:1" });
  const second = begin("a", { type: "seed", seed: "name:1" });
  const failed = calls.end(first);
  if (failed !== undefined) calls.pingAfter(failed, 5);
  const ping = lastId();
  expect(new Set([first, second, ping]).size).toBe(3);
  expect(calls.end(second)).toEqual({ ...failed, callId: second });
  expect(calls.end(ping)).toEqual({ ...failed, callId: ping, isPing: true, begunAtMs: 5 });
});

test("only the rotation's calls count towards the rotation", () => {
  const { calls, begin } = newCalls();
  const rotation = begin("a", { type: "rotation" });
  const dial = begin("b", { type: "dial" });
  begin("a", { type: "leave" });
  expect(calls.rotationCount).toBe(1);
  expect(calls.isInRotation("a")).toBe(true);
  expect(calls.isInRotation("b")).toBe(false);
  calls.end(dial);
  expect(calls.rotationCount).toBe(1);
  calls.end(rotation);
  expect(calls.rotationCount).toBe(0);
  expect(calls.isInRotation("a")).toBe(false);
  expect(calls.size).toBe(1);
});
