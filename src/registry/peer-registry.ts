// The interface to the registry that the peer's other features use.

import { noConfirmation, type WaitOptions, Waits } from "../base/time/waits.js";
import type { Spares } from "../mesh/core/confirmation.js";
import type { Feature, FeatureContext } from "../mesh/feature.js";
import { Registry } from "./core/registry.js";
import { registryCodec } from "./registry-codec.js";

/** The options of {@link PeerRegistry.confirmed}. */
interface Confirming {
  isJoined?(): boolean;
  readonly spares?: Spares;
  /** Called with the members that had not confirmed when the wait timed out or was aborted. */
  onSkipped?(addresses: readonly string[]): void;
}

/**
 * Connects the registry to a peer's message layer (the mesh). Other features use it to write entries, and to await
 * their confirmation by all members.
 */
export class PeerRegistry implements Feature {
  /**
   * The underlying registry. Use it directly for reads. Protocol services that already run inside the message layer
   * also use it for their other calls.
   */
  readonly core: Registry;
  readonly #context: FeatureContext;
  readonly #waits: Waits;

  constructor(context: FeatureContext) {
    const { mesh, join, environment } = context;
    this.#context = context;
    this.#waits = new Waits(environment);
    this.core = new Registry(mesh.context);
    mesh.add(this.core, registryCodec);
    join.observe(() => this.#waits.look());
  }

  /**
   * Sets one of this peer's registry entries.
   *
   * @throws GossipError REGISTRY_FULL
   */
  set(table: string, key: string, value: Uint8Array): void {
    this.#context.mesh.run((now) => this.core.set(table, key, value, now));
  }

  delete(table: string, key: string): void {
    this.#context.mesh.run((now) => this.core.delete(table, key, now));
  }

  /**
   * Waits until `isJoined` returns true. Then waits until this peer and all live members have received each other's
   * registry entries. `spares` selects the members with a blocked event loop that may be skipped.
   */
  async confirmed(
    options: WaitOptions,
    { isJoined = () => true, spares, onSkipped }: Confirming = {},
  ): Promise<void> {
    const { mesh, join } = this.#context;
    let cancel: (() => void) | undefined;
    let isDone = false;
    const onDone = (): void => {
      isDone = true;
      this.#waits.checkSoon();
    };
    const isReached = (): boolean => {
      if (isJoined()) cancel ??= mesh.run((now) => this.core.confirm(onDone, now, spares));
      return isDone;
    };
    const whyNot = (): string =>
      cancel === undefined
        ? `this peer has not joined its cluster: it waits for ${join.waitsFor}`
        : noConfirmation(this.core.awaited);
    try {
      await this.#waits.until(isReached, options, whyNot);
    } finally {
      if (!isDone && cancel !== undefined) {
        onSkipped?.(this.core.awaitedBy(onDone));
        mesh.run(cancel);
      }
    }
  }

  stop(): void {
    this.#waits.stop();
  }
}
