// The setting `stores`: the names of the stores that an agent holds, or each name with its options.

import type { StoreOptions } from "gossip";
import {
  choice,
  DEFAULT_STORES,
  durationMsOf,
  itemsOf,
  printable,
  readBy,
  record,
  type Setting,
  SWITCH_SCHEMA,
  single,
  toggle,
  wholeNumberOf,
} from "gossip/internal/peer.js";
import * as v from "valibot";

type HeldOptions = Omit<StoreOptions, "whenFull"> & {
  readonly whenFull?: (typeof WHEN_FULL)[number] | undefined;
};
type HeldStores = Readonly<Record<string, HeldOptions>>;

const WHEN_FULL = ["refuse", "evict", "evict-expiring"] as const;

const UNIT_BYTES: Readonly<Record<string, number>> = {
  kb: 1e3,
  mb: 1e6,
  gb: 1e9,
  kib: 2 ** 10,
  mib: 2 ** 20,
  gib: 2 ** 30,
};

const OPTIONS = {
  ttlMs: milliseconds(1, Infinity),
  maxBytes: size(1),
  whenFull: readBy(
    (typed) => WHEN_FULL.find((word) => word === typed.toLowerCase()),
    "must be refuse or evict, or for the store redis evict-expiring",
  ),
  journal: SWITCH_SCHEMA,
  recoveryMs: milliseconds(0, Infinity),
  timeoutMs: milliseconds(1, 60_000),
  nearCacheBytes: size(0),
} satisfies Record<Exclude<keyof StoreOptions, "schema" | "codec" | "hold" | "onError">, unknown>;
const OPTION_NAMES = Object.keys(OPTIONS).join(", ");
const OPTIONS_SCHEMA = v.partial(
  v.strictObject(OPTIONS, ({ expected }) =>
    expected === "never"
      ? `is not an option of a store: it has ${OPTION_NAMES}`
      : `must be empty, or have options: ${OPTION_NAMES}`,
  ),
);

export const STORES_SETTING: Setting<HeldStores> = {
  flag: "--store <name>",
  description: "a store that the agent holds; the config file can give its options",
  isRepeatable: true,
  schema: v.pipe(
    v.unknown(),
    v.transform(byName),
    v.check(
      (input) => !Array.isArray(input),
      "must be a list of names, or a map like sessions: { maxBytes: 1 GiB }",
    ),
    record(v.nullish(OPTIONS_SCHEMA, {})),
    v.check(
      (stores) => Object.keys(stores).every((name) => /^[^\ufffd]{1,128}$/.test(name)),
      "must have names of 1 to 128 characters, in UTF-8",
    ),
    v.check(
      (stores) =>
        Object.entries(stores).every(
          ([name, { whenFull }]) => name === "redis" || whenFull !== "evict-expiring",
        ),
      "must have whenFull: evict-expiring only for the store redis",
    ),
    v.transform(withDefaults),
  ),
  ofFlags: (texts) => texts.flatMap((each) => (each.trim() === "" ? "" : itemsOf(each))),
  show: (stores) => printable(Object.entries(stores).map(storeText).join(" ")),
};

export const REDIS_STORE_SETTINGS = {
  redisHold: toggle({
    flag: "--redis-hold <true|false>",
    description: "whether the agent may hold the Redis keys; by default true",
  }),
  redisMaxBytes: single(
    {
      flag: "--redis-max-bytes <size>",
      description: "the most that the Redis keys may take, such as 1GiB; by default 256MiB",
    },
    OPTIONS.maxBytes,
    String,
  ),
  redisWhenFull: choice(
    {
      flag: "--redis-when-full <policy>",
      description: "what happens when the Redis keys reach that size; by default refuse",
    },
    WHEN_FULL,
  ),
};

function byName(input: unknown): unknown {
  const names: unknown = typeof input === "string" ? itemsOf(input) : input;
  const isNames = Array.isArray(names) && names.every((name) => typeof name === "string");
  return isNames ? Object.fromEntries(names.map((name) => [name.trim(), {}])) : input;
}

function withDefaults(given: HeldStores): HeldStores {
  const stores = { ...given };
  for (const { name, ...defaults } of Object.values(DEFAULT_STORES))
    if (name in given) stores[name] = { ...defaults, ...given[name] };
  return stores;
}

function storeText([name, options]: readonly [string, HeldOptions]): string {
  const pairs = Object.entries(options).map((pair) => pair.join("="));
  return pairs.length === 0 ? name : `${name}(${pairs.join(", ")})`;
}

function milliseconds(least: number, most: number): v.GenericSchema<unknown, number> {
  const read = (typed: string): number | undefined => {
    const isEndless = /^(infinity|\.inf)$/i.test(typed);
    const value = isEndless ? Infinity : (wholeNumberOf(typed, least) ?? durationMsOf(typed, most));
    return value !== undefined && value >= least && value <= most ? value : undefined;
  };
  return readBy(read, `must be ${least} to ${most} milliseconds, as a number or like 30s`);
}

function size(least: number): v.GenericSchema<unknown, number> {
  const read = (typed: string): number | undefined => {
    // At most two decimals are allowed, because a dot before three digits is a thousands separator in many locales. The
    // unit's final B is optional, as in Kubernetes.
    const [, number, unit] = /^(\d+(?:\.\d\d?)?)\s*([kmg]i?)b?$/.exec(typed.toLowerCase()) ?? [];
    const bytes =
      wholeNumberOf(typed, least) ?? Math.round(Number(number) * (UNIT_BYTES[`${unit}b`] ?? 0));
    return Number.isSafeInteger(bytes) && bytes >= least ? bytes : undefined;
  };
  return readBy(read, `must be ${least} or more bytes, as a whole number or like 512 MiB`);
}
