// Adds the names of the changed keys to the log of events, while some client has CLIENT TRACKING on.
//
// The agents of such clients renew a hidden key. So a new primary goes on where the last one stopped, and the end of the
// key's lifetime is itself an event.

import { EVENT } from "../batch-format.js";
import type { Keyspace } from "../data/keyspace.js";
import { HIDDEN_DATABASE } from "../data/stored-format.js";
import type { Address } from "../data/value.js";
import { pack } from "../packing.js";

const TRACKING_KEY = "tracking";
export const TRACKING_MS = 30_000;

type Emit = (kind: string, writer: string, keys: string) => void;

export class ChangedKeys {
  isOn = false;
  readonly #emit: Emit;
  /** An agent of release 0.12.0 would take these events for messages. */
  #mayLog = false;
  /** Once the hidden key is gone, only {@link renew} brings it back. */
  #hasKey = true;
  /** The keys that the running unit has changed. */
  #keys = new Set<string>();

  constructor(emit: Emit) {
    this.#emit = emit;
  }

  /** Call it at the start of each batch that may write. */
  update(keyspace: Keyspace, mayLog: boolean): void {
    this.#mayLog = mayLog;
    this.#hasKey &&= keyspace.peek(HIDDEN_DATABASE, TRACKING_KEY) !== undefined;
    this.isOn = this.#hasKey && mayLog;
  }

  renew(keyspace: Keyspace): void {
    const value = keyspace.create(HIDDEN_DATABASE, TRACKING_KEY, "string");
    value.expiresAtMs = keyspace.nowMs + TRACKING_MS;
    this.#hasKey = true;
    this.isOn = this.#mayLog;
  }

  onChanged({ database, key }: Address): void {
    if (database !== HIDDEN_DATABASE) this.#keys.add(key);
  }

  /** Called after a key has expired or was evicted, which NOLOOP must not hide from the running unit's client. */
  onRemoved({ database, key }: Address): void {
    if (database !== HIDDEN_DATABASE) {
      if (this.#keys.delete(key)) this.#emit(EVENT.changed, "", pack([key]));
    } else if (key === TRACKING_KEY && this.#mayLog) this.#emit(EVENT.untracked, "", "");
  }

  onFlush(): void {
    if (this.isOn) this.#emit(EVENT.flushed, "", "");
  }

  /** `ticket` begins with the id of the client that has made the changes, or is empty. */
  endUnit(ticket: string): void {
    if (this.#keys.size === 0) return;
    this.#emit(EVENT.changed, ticket, pack([...this.#keys]));
    this.#keys = new Set();
  }
}
