// Reports a `process.exit` that ends an unfinished shutdown.

import { processWide } from "../../base/process-wide.js";
import { AdapterHost } from "../../peer/adapter-host.js";
import type { Peer } from "../../peer/peer.js";

const MESSAGE =
  "GossipWarning: process.exit cut the shutdown short before the peer had left, so keys may be lost: remove that call and do its clean-up in onShutdown, or raise the framework's timeout, as with fastify start --close-grace-delay 30000";

interface Watched {
  readonly peer: Peer | undefined;
}

class ExitWatch {
  readonly #shutdowns = new Set<Watched>();

  add(shutdown: Watched, ended: Promise<void>): void {
    if (this.#shutdowns.size === 0)
      process.on("exit", this.#onExit).on("uncaughtExceptionMonitor", this.#onUncaught);
    this.#shutdowns.add(shutdown);
    void ended.then(() => {
      this.#shutdowns.delete(shutdown);
      if (this.#shutdowns.size === 0) this.stop();
    });
  }

  /** Call this before an exit that has another cause, such as a second signal. */
  stop(): void {
    process.off("exit", this.#onExit).off("uncaughtExceptionMonitor", this.#onUncaught);
  }

  readonly #onUncaught = (): void => {
    // A crash also emits `exit`, and Node prints its cause.
    if (process.listenerCount("uncaughtException") === 0) this.stop();
  };

  readonly #onExit = (): void => {
    const isRunning = ({ peer }: Watched): boolean =>
      peer !== undefined && !new AdapterHost(peer).isStopping;
    // A logger or a process warning may write asynchronously, which is too late now.
    if ([...this.#shutdowns].some(isRunning)) process.stderr.write(`${MESSAGE}\n`);
  };
}

/** Prints one line if the process exits while the peer of an added shutdown still runs. */
export const exitWatch = processWide("shutdown.exitWatch", () => new ExitWatch());
