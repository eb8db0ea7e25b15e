// The keyspace as the commands of one client see it.

import type { Random } from "../../../base/core/random.js";
import type { CommandRecord } from "../command-records.js";
import type { Keyspace } from "../data/keyspace.js";
import type { Type } from "../data/stored-format.js";
import type { Value } from "../data/value.js";
import { ErrorReply, type Protocol, type Reply } from "../replies.js";
import type { ScriptEngine } from "../script-engine.js";
import type { Paused } from "../steps.js";
import type { Thresholds } from "../thresholds.js";

/** The classes of keyspace notifications: `generic`, or the type whose command it is. */
export type EventClass = Type | "generic" | "expired" | "evicted" | "new";

/** What commands need from the primary, apart from keys. */
export interface SessionHost {
  readonly keyspace: Keyspace;
  readonly random: Random;
  readonly thresholds: Thresholds;
  notify(eventClass: EventClass, event: string, database: number, key: string): void;
  /** The number of clients that have waited longer than the running command's client, for this key in this line. */
  waitersAhead(database: number, key: string, line: string): number;
  /** Microseconds since 1970. */
  readonly nowMicros: number;
  /** Whether commands that can grow the keyspace are refused. */
  isFull(): boolean;
  /** Called before a script's first write, if that can grow the keyspace. A full store may undo the script at its end. */
  beforeGrowth(): void;
  /** Returns the number of subscriptions. They get the message once the batch is safe. */
  publish(channel: string, message: string, isSharded: boolean): number;
  onFieldsExpired(count: number): void;
  /** Throws a refusal of `what` while an agent of release 0.12.0 holds the keys. */
  checkRelease(what: string): void;
  flush(databases: readonly number[]): void;
  readonly scripts: ScriptEngine;
  /** Whether the running command should pause now. */
  isTurnOver(): boolean;
  /** Runs a command of a script. */
  call(db: Session, command: CommandRecord, words: readonly string[]): Reply | Paused<Reply>;
}

export class Session {
  database = 0;
  protocol: Protocol = 2;
  /** The running command's name in lower case, for error messages. */
  name = "";
  /** Whether the running command is a later attempt of a client that was blocked. */
  isRetry = false;
  /** Whether a script runs the command. */
  isInScript = false;
  readonly host: SessionHost;
  readonly keyspace: Keyspace;
  readonly random: Random;

  constructor(host: SessionHost) {
    this.host = host;
    this.keyspace = host.keyspace;
    this.random = host.random;
  }

  /** Whole milliseconds since 1970. The time stands still while a command, a transaction or a script runs. */
  get nowMs(): number {
    return this.keyspace.nowMs;
  }

  /** Returns the key's value, whatever its type. */
  find(key: string, database = this.database): Value | undefined {
    return this.keyspace.find(database, key);
  }

  /** Returns the key's value, or throws WRONGTYPE. */
  get(key: string, type: Type): Value | undefined {
    const value = this.find(key);
    return value === undefined || value.type === type ? value : failType();
  }

  /** Like {@link get}, but creates an absent key. A collection must then get an item, or be passed to {@link changed}. */
  open(key: string, type: Type): Value {
    return this.get(key, type) ?? this.create(key, type);
  }

  /** Gives the key an empty value without a lifetime. Its old value, of whatever type, must not be used afterwards. */
  create(key: string, type: Type, database = this.database): Value {
    return this.keyspace.create(database, key, type);
  }

  /** Deletes a key, with the notification `del`. Returns whether it existed. */
  delete(key: string): boolean {
    const value = this.find(key);
    if (value === undefined) {
      this.keyspace.deleteAbsent(this.database, key);
      return false;
    }
    this.keyspace.delete(value);
    this.notify("generic", "del", key);
    return true;
  }

  notify(eventClass: EventClass, event: string, key: string, database = this.database): void {
    this.host.notify(eventClass, event, database, key);
  }

  /**
   * Ends a command's changes to a value: sends the notification `event` in the class of the value's type. If a list, a
   * set, a sorted set or a hash is now empty, it also deletes the key, with the notification `del`.
   */
  changed(value: Value, event: string): void {
    const { type, address } = value;
    this.notify(type, event, address.key, address.database);
    if (type !== "string" && type !== "stream" && value.size === 0) this.delete(address.key);
  }

  /** Whether a blocking command may take one of `supply` items, without overtaking a client that has waited longer. */
  mayTake(key: string, line: string, supply: number): boolean {
    return supply > this.host.waitersAhead(this.database, key, line);
  }
}

export function failType(): never {
  throw new ErrorReply("WRONGTYPE Operation against a key holding the wrong kind of value");
}
