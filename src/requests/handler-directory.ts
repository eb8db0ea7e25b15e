// Which members handle which requests, as the registry tells.

import { CAPABILITIES } from "../base/core/capabilities.js";
import type { MessagesDriver } from "../mesh/messages-driver.js";

const TABLE = "handlers";
const NO_VALUE = new Uint8Array(0);
/** The package's own requests are always sent to a chosen member. */
const RESERVED_PREFIX = "gossip/";

/** This peer's handler names in the registry, and those of the others. */
export class HandlerDirectory {
  readonly #driver: MessagesDriver;
  readonly #announced = new Set<string>();

  constructor(driver: MessagesDriver) {
    this.#driver = driver;
  }

  /** Whether a member with these capabilities announces its handler of that name. */
  static covers(name: string, capabilities: number): boolean {
    return (capabilities & CAPABILITIES.registry) !== 0 && !name.startsWith(RESERVED_PREFIX);
  }

  handlersOf(name: string): Pick<ReadonlySet<string>, "has"> {
    return this.#driver.core.registry.ownersOf(TABLE, name);
  }

  /** @throws GossipError REGISTRY_FULL */
  announce(name: string): void {
    if (name.startsWith(RESERVED_PREFIX)) return;
    this.#driver.core.registry.set(TABLE, name, NO_VALUE, this.#driver.now());
    this.#announced.add(name);
    this.#driver.drainSoon();
  }

  withdraw(name: string): void {
    if (!this.#announced.delete(name)) return;
    this.#driver.core.registry.delete(TABLE, name, this.#driver.now());
    this.#driver.drainSoon();
  }

  withdrawAll(): void {
    for (const name of this.#announced) this.withdraw(name);
  }

  /** Calls back once this peer knows the handlers that all live members have now. Returns a function that cancels. */
  refresh(onDone: () => void): () => void {
    const cancel = this.#driver.core.registry.confirm(onDone, this.#driver.now());
    this.#driver.drainSoon();
    return cancel;
  }
}
