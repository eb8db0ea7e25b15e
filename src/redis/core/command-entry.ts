// What Valkey's COMMAND says of one command. The names of the flags and of a key specification's fields are Valkey's.

export type Flag =
  | "admin"
  | "allow_busy"
  | "asking"
  | "blocking"
  | "denyoom"
  | "fast"
  | "loading"
  | "movablekeys"
  | "no_async_loading"
  | "no_auth"
  | "no_mandatory_keys"
  | "no_multi"
  | "noscript"
  | "pubsub"
  | "readonly"
  | "skip_commandlog"
  | "skip_monitor"
  | "stale"
  | "write";

export interface CommandEntry {
  /** The number of words, including the command's name. -n means at least n. */
  readonly arity: number;
  readonly flags: readonly Flag[];
  /** The ACL categories, without their `@`. */
  readonly categories: readonly string[];
  readonly tips: readonly string[];
  /** The positions of the keys, for clients that do not know key specifications. */
  readonly keyRange: readonly [first: number, last: number, step: number];
  readonly keySpecs: readonly KeySpec[];
}

/** Where some of a command's keys are among its words, and what the command does to them. */
export interface KeySpec {
  readonly flags: readonly string[];
  /** Where the keys begin. */
  readonly begin:
    | { readonly type: "index"; readonly index: number }
    | { readonly type: "keyword"; readonly keyword: string; readonly startfrom: number }
    | { readonly type: "unknown" };
  /** Which words from there on are keys. A negative `lastkey` counts from the end. */
  readonly find:
    | {
        readonly type: "range";
        readonly lastkey: number;
        readonly keystep: number;
        /** If it is above 1, only this fraction of the remaining words are keys. */
        readonly limit: number;
      }
    | {
        readonly type: "keynum";
        readonly keynumidx: number;
        readonly firstkey: number;
        readonly keystep: number;
      }
    | { readonly type: "unknown" };
}
