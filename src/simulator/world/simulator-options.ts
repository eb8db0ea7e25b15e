// The simulator's options, and their validation.

import * as v from "valibot";
import { GossipError } from "../../base/core/errors.js";
import { checkedOptions } from "../../base/input/read-once.js";
import type { PeerOptions } from "../../peer/options/options.js";
import type { Costs } from "./costs.js";
import type { NetworkOptions } from "./network.js";

/** Options of a `Simulator`. */
export interface SimulatorOptions {
  /** The random seed: a whole number from 0 to 2^32 - 1. */
  readonly seed: number;
  /** The number of native peers. */
  readonly peers: number;
  /** The number of legacy peers, which start with the others. Default 0. */
  readonly originals?: number;
  /**
   * The initial state. `"seeded"` (default): all start together, and join through the first.
   * `"converged"`: every peer already lists all others. `"stopped"`: none runs until it is started.
   */
  readonly start?: "seeded" | "converged" | "stopped";
  /**
   * Returns the seeds of the process with the given index, as indexes of other processes. Default: every other process
   * has process 0 as its seed.
   */
  readonly seedsOf?: (index: number) => readonly number[];
  /**
   * Returns the seeds of the process with the given index as address strings, such as DNS names. Overrides `seedsOf`
   * unless it returns undefined.
   */
  readonly seedNamesOf?: (index: number) => readonly string[] | undefined;
  /** The latency, packet loss and bandwidth of the network. Default: one data centre without faults. */
  readonly network?: NetworkOptions;
  /** The zone of each peer, by its index. Default: one zone for all. */
  readonly zoneOf?: (index: number) => string;
  /**
   * Returns the CPU number of the peer with the given index. Peers with the same number compete for one CPU. Default:
   * one CPU for each peer.
   */
  readonly cpuOf?: (index: number) => number;
  /** The `Peer.start` options of all peers. The simulator sets the address, info and seeds. Default none. */
  readonly options?: Omit<Partial<PeerOptions>, "address" | "advertiseAddress" | "info" | "seeds">;
  /** Options that override `options` for one peer, by its index. */
  readonly optionsOf?: (
    index: number,
  ) => Omit<Partial<PeerOptions>, "address" | "info" | "seeds"> | undefined;
  /** The CPU time and bytes of each operation. Default: as measured on the real transport. */
  readonly costs?: Partial<Costs>;
  /** The IP addresses to which each DNS name resolves, for seeds that are given by name. Default none. */
  readonly dns?: Readonly<Record<string, readonly string[]>>;
}

const SEED_FAULT = "must be a whole number from 0 to 2^32 - 1";
const PEERS_FAULT = "must be a whole number from 1 to 100000";
const RATE_FAULT = "must be a number from 0 to 1";
const START_FAULT = "must be seeded, converged or stopped";
const FUNCTION = v.optional(v.function("must be a function"));

function whole(least: number, most: number, fault: string) {
  return v.pipe(
    v.number(fault),
    v.integer(fault),
    v.minValue(least, fault),
    v.maxValue(most, fault),
  );
}

const LATENCY = v.strictObject({
  oneWayMs: v.number("must be a number"),
  jitterMs: v.number("must be a number"),
});

const SCHEMA = v.strictObject({
  seed: whole(0, 2 ** 32 - 1, SEED_FAULT),
  peers: whole(1, 100_000, PEERS_FAULT),
  originals: v.optional(whole(0, 100_000, "must be a whole number up to 100000")),
  start: v.optional(v.picklist(["seeded", "converged", "stopped"], START_FAULT)),
  network: v.optional(
    v.strictObject({
      latency: v.optional(LATENCY),
      zoneLatency: v.optional(v.record(v.string(), LATENCY)),
      lossRate: v.optional(
        v.pipe(v.number(RATE_FAULT), v.minValue(0, RATE_FAULT), v.maxValue(1, RATE_FAULT)),
      ),
      bytesPerMs: v.optional(v.number("must be a number")),
      tls: v.optional(v.boolean("must be true or false")),
    }),
  ),
  seedsOf: FUNCTION,
  seedNamesOf: FUNCTION,
  zoneOf: FUNCTION,
  cpuOf: FUNCTION,
  optionsOf: FUNCTION,
  // Each peer validates these options itself when it starts.
  options: v.optional(v.looseObject({}, "must be an object")),
  costs: v.optional(v.looseObject({}, "must be an object")),
  dns: v.optional(v.record(v.string(), v.array(v.string()), "must be an object")),
});

/**
 * Validates the options.
 *
 * @throws GossipError INVALID_OPTION
 */
export function checkSimulatorOptions(options: SimulatorOptions): void {
  const { originals = 0, start } = checkedOptions(SCHEMA, options, optionError);
  if (originals === 0 || start !== "converged") return;
  const message = "originals cannot start converged: a legacy peer begins with an empty list";
  throw new GossipError("INVALID_OPTION", message);
}

function optionError(issue: v.BaseIssue<unknown>, advice: string): GossipError {
  const name = v.getDotPath(issue) ?? "options";
  const isUnknown = issue.type === "strict_object" && issue.expected === "never";
  const fault = isUnknown
    ? `is not an option of a simulator: ${advice}`
    : `${issue.type === "strict_object" ? "is required" : issue.message} (it is ${issue.received})`;
  return new GossipError("INVALID_OPTION", `${name} ${fault}`);
}
