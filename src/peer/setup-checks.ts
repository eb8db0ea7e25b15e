// Runs the checks of the set-up on a running peer, and warns once of each mistake. It changes nothing about the peer.

import { isMainThread } from "node:worker_threads";
import { isLoopback, parseListenAddress } from "../base/core/members/address.js";
import { warnOnce } from "../base/logger.js";
import { printable } from "../base/printable-text.js";
import { isOneOff } from "../membership/core/table/one-off.js";
import {
  type FailedCheck,
  failedChecks,
  type HeldStore,
  LOST_INTERRUPT,
  type SetupFacts,
} from "./checks/check-table.js";
import { findLauncher } from "./checks/launcher.js";
import type { Features } from "./features.js";
import type { MemberList } from "./members/member-list.js";
import type { Seeds } from "./members/seeds.js";
import type { PeerSetup } from "./network/peer-setup.js";

/** Durations are counted in these periods, so that a long block of the event loop counts as a single period. */
const PERIOD_MS = 1_000;

interface Checked {
  readonly setup: PeerSetup;
  readonly engine: { readonly address: string };
  readonly members: MemberList;
  readonly seeds: Seeds;
  readonly features: Features;
  readonly shutdown: AbortSignal;
}

export class SetupChecks {
  /** The names of the stores whose keys an adapter also keeps in a backing store. */
  readonly backedStores = new Set<string>();
  readonly #peer: Checked;
  readonly #warned = new Set<string>();
  /** How long each current mistake has lasted. */
  #lastedMs = new Map<string, number>();
  #launcher: string | undefined;
  #hasMetMember = false;
  #isInterruptLost = false;
  #cancel: (() => void) | undefined;

  constructor(peer: Checked) {
    this.#peer = peer;
  }

  get isEnabled(): boolean {
    return this.#peer.setup.checks?.isEnabled === true;
  }

  begin(): void {
    if (!this.isEnabled) return;
    this.#launcher = findLauncher();
    this.#check();
  }

  stop(): void {
    this.#cancel?.();
  }

  /**
   * Returns the checks that fail now, including those of which the peer has not warned yet. Otherwise a pipeline that
   * runs `gossip doctor --strict` right after a deploy would pass.
   */
  failed(): FailedCheck[] {
    const { setup, shutdown } = this.#peer;
    // A shutdown removes signal listeners and holders, which is no mistake.
    if (setup.checks === undefined || shutdown.aborted) return [];
    const failed = this.isEnabled ? failedChecks(this.#facts()) : [];
    if (this.#isInterruptLost) failed.push(LOST_INTERRUPT);
    return failed.filter(({ check }) => !setup.checks?.ignored.includes(check));
  }

  /** Records that PM2's SIGINT starts no shutdown. `print` replaces the usual way to warn. */
  onInterruptLost(print?: (message: string) => void): void {
    this.#isInterruptLost = true;
    if (this.failed().includes(LOST_INTERRUPT)) this.#warn(LOST_INTERRUPT, print);
  }

  heldStores(): HeldStore[] {
    const { features, engine } = this.#peer;
    const held = [...features.stores.members.values()].filter(({ role }) => role === "holder");
    return held.map(({ name, core, rules, directory: { holders } }) => ({
      name,
      hasKeys: (core.holder?.keyCount ?? 0) > 0,
      hasOtherHolder: holders.size > Number(holders.has(engine.address)),
      hasBacking: this.backedStores.has(name),
      isEvicting: rules.whenFull === "evict",
    }));
  }

  #check(): void {
    this.#cancel = this.#peer.setup.environment.setTimer(() => this.#check(), PERIOD_MS);
    const earlier = this.#lastedMs;
    this.#lastedMs = new Map();
    for (const failure of this.failed()) {
      const lastedMs = earlier.get(kindOf(failure)) ?? 0;
      this.#lastedMs.set(kindOf(failure), lastedMs + PERIOD_MS);
      if (lastedMs >= (failure.toleratedMs ?? 0)) this.#warn(failure);
    }
  }

  #warn(failure: FailedCheck, print?: (message: string) => void): void {
    if (this.#warned.has(kindOf(failure))) return;
    this.#warned.add(kindOf(failure));
    const { check, problem, remedy } = failure;
    const message = printable(`check ${check}: ${problem}: ${remedy}`);
    if (print === undefined) warnOnce(this.#peer.setup.options.logger, message);
    else print(message);
  }

  #facts(): SetupFacts {
    const { setup, members, seeds } = this.#peer;
    const { options } = setup;
    const isAlone = [...members.live().values()].filter(({ info }) => !isOneOff(info)).length <= 1;
    this.#hasMetMember ||= !isAlone;
    return {
      isOnLoopback: isLoopback(parseListenAddress(options.address)?.host ?? ""),
      isEncrypted: (options.keys ?? options.tls) !== undefined,
      hasSeeds: options.seeds.length + options.seedSources.length > 0 || seeds.latest.length > 0,
      hasDataDir: options.dataDir !== undefined,
      isAlone,
      hasMetMember: this.#hasMetMember,
      // A worker thread cannot see the listeners of the main thread, which receives the signals.
      isSigtermUnhandled: isMainThread && process.listenerCount("SIGTERM") === 0,
      launcher: this.#launcher,
      stores: this.heldStores(),
    };
  }
}

function kindOf({ check, subject = "" }: FailedCheck): string {
  return `${check} ${subject}`;
}
