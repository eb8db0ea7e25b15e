// Tests of the paths between simulated hosts: packet delays, losses and cuts.

import { describe, expect, test } from "vitest";
import { BareWorld } from "../../../test/simulated/simulator/bare-world.js";
import type { NetworkOptions } from "./network.js";

/** The delays of `count` packets from one host to another. */
function draws(world: BareWorld, from: string, to: string, count = 2_000): number[] {
  const a = world.host(from);
  const b = world.host(to);
  return Array.from({ length: count }, () => world.network.oneWayMs(a, b));
}

describe("latency", () => {
  test("simulated latency stays within the minimum plus the jitter for about 99 % of packets", () => {
    const world = new BareWorld({ network: { latency: { oneWayMs: 10, jitterMs: 2 } } });
    const times = draws(world, "zone", "zone", 10_000);
    const late = times.filter((ms) => ms > 12);
    expect(Math.min(...times)).toBeGreaterThanOrEqual(10);
    expect(Math.min(...times)).toBeLessThan(10.1);
    expect(new Set(late)).toEqual(new Set([30]));
    expect(late.length).toBeGreaterThan(50);
    expect(late.length).toBeLessThan(150);
  });

  test("the latency configured between two zones applies in both directions, and the default latency applies otherwise", () => {
    const world = new BareWorld({
      network: {
        latency: { oneWayMs: 1, jitterMs: 0 },
        zoneLatency: { "east west": { oneWayMs: 80, jitterMs: 0 } },
      },
    });
    expect(draws(world, "west", "east", 1)).toEqual([80]);
    expect(draws(world, "east", "west", 1)).toEqual([80]);
    expect(draws(world, "west", "west", 1)).toEqual([1]);
    expect(draws(world, "west", "north", 1)).toEqual([1]);
  });

  test("simulated latency is zero from a host to itself", () => {
    const world = new BareWorld();
    const host = world.host();
    expect(world.network.oneWayMs(host, host)).toBe(0);
  });
});

describe("a cut", () => {
  test("a network cut blocks only one direction between two groups of hosts, until it is healed", () => {
    const world = new BareWorld();
    const [a, b, c] = [world.host(), world.host(), world.host()];
    world.network.cut([a], [b]);
    expect(world.network.isCut(a, b)).toBe(true);
    expect(world.network.isCut(b, a)).toBe(false);
    expect(world.network.isCut(a, c)).toBe(false);
    expect(world.network.isWhole).toBe(false);
    world.network.heal();
    expect(world.network.isCut(a, b)).toBe(false);
    expect(world.network.isWhole).toBe(true);
  });

  test("a vanished host stays unreachable in both directions after the network is healed", () => {
    const world = new BareWorld();
    const [a, b] = [world.host(), world.host()];
    b.isUp = false;
    world.network.heal();
    expect(world.network.isCut(a, b)).toBe(true);
    expect(world.network.isCut(b, a)).toBe(true);
  });
});

test("a sleeping host neither sends nor receives", () => {
  const world = new BareWorld();
  const [a, b] = [world.host(), world.host()];
  b.sleep();
  expect([world.network.isCut(a, b), world.network.isCut(b, a)]).toEqual([true, true]);
  expect(world.network.isWhole).toBe(true);
  b.wake(false);
  expect([world.network.isCut(a, b), world.network.isCut(b, a)]).toEqual([false, false]);
});

describe("a network counts as healthy", () => {
  test("a simulated network counts as healthy only while no cut, connection refusal or packet loss is injected", () => {
    const world = new BareWorld();
    const { network } = world;
    const [a, b] = [world.host(), world.host()];
    expect(network.isSound).toBe(true);
    for (const harm of [
      () => network.cut([a], [b]),
      () => network.refuse([a], [b]),
      () => network.lose([a], [b], 0.1),
    ]) {
      harm();
      expect(network.isSound).toBe(false);
      network.heal();
      expect(network.isSound).toBe(true);
    }
  });

  test("a simulated network counts as healthy only if it has no packet loss and at least 10 Mbit/s of bandwidth", () => {
    const isSound = (network: NetworkOptions) => new BareWorld({ network }).network.isSound;
    expect(isSound({ lossRate: 0.001 })).toBe(false);
    expect(isSound({ bytesPerMs: 1_249 })).toBe(false);
    expect(isSound({ bytesPerMs: 1_250, tls: true })).toBe(true);
  });
});

test("the simulated network's maximum latency is the slowest path's minimum delay plus ten times its jitter", () => {
  const longest = (network: NetworkOptions) => new BareWorld({ network }).network.longestOneWayMs;
  const latency = { oneWayMs: 10, jitterMs: 2 };
  const far = { oneWayMs: 40, jitterMs: 1 };
  expect(longest({})).toBe(1.25);
  expect(longest({ latency })).toBe(30);
  expect(longest({ latency, zoneLatency: { "east west": far } })).toBe(50);
  const world = new BareWorld({ network: { latency } });
  expect(Math.max(...draws(world, "zone", "zone"))).toBe(world.network.longestOneWayMs);
});

describe("a connection refusal", () => {
  test("an injected connection refusal applies in one direction between two groups of hosts, until it is healed", () => {
    const world = new BareWorld();
    const [a, b] = [world.host(), world.host()];
    world.network.refuse([a], [b]);
    expect(world.network.isRefused(a, b)).toBe(true);
    expect(world.network.isRefused(b, a)).toBe(false);
    expect(world.network.isCut(a, b)).toBe(false);
    expect(world.network.isWhole).toBe(false);
    world.network.heal();
    expect(world.network.isRefused(a, b)).toBe(false);
  });
});

describe("packet loss", () => {
  test("packet loss rates compound when several rules apply to one path", () => {
    const world = new BareWorld({ network: { lossRate: 0.5 } });
    const [a, b] = [world.host(), world.host()];
    expect(world.network.lossRate(a, b)).toBe(0.5);
    world.network.lose([a], [b], 0.5);
    expect(world.network.lossRate(a, b)).toBe(0.75);
    expect(world.network.lossRate(b, a)).toBe(0.5);
    world.network.heal();
    expect(world.network.lossRate(a, b)).toBe(0.5);
  });

  test("the simulated network loses single-segment messages at about the configured packet loss rate", () => {
    const world = new BareWorld({ network: { lossRate: 0.2 } });
    const [a, b] = [world.host(), world.host()];
    const share = shareOf(() => world.network.drawLoss(a, b, 100).atEnd);
    expect(Math.abs(share - 0.2)).toBeLessThan(0.02);
  });

  test("at 5 percent packet loss, a simulated 20-segment message usually loses some segment, but seldom one of its last three", () => {
    const world = new BareWorld({ network: { lossRate: 0.05 } });
    const [a, b] = [world.host(), world.host()];
    const bytes = 20 * 1_448;
    const lost = shareOf(() => world.network.drawLoss(a, b, bytes).lost);
    const atEnd = shareOf(() => world.network.drawLoss(a, b, bytes).atEnd);
    // The probability of any loss is 1 - 0.95^20. The probability of a tail loss (last three segments) is 1 - 0.95^3.
    expect(Math.abs(lost - 0.64)).toBeLessThan(0.03);
    expect(Math.abs(atEnd - 0.14)).toBeLessThan(0.02);
  });

  test("the simulated network loses no packets by default", () => {
    const world = new BareWorld();
    const [a, b] = [world.host(), world.host()];
    expect(shareOf(() => world.network.drawLoss(a, b, 10 ** 6).lost)).toBe(0);
  });
});

function shareOf(draw: () => boolean, count = 10_000): number {
  let hits = 0;
  for (let number = 0; number < count; number += 1) if (draw()) hits += 1;
  return hits / count;
}
