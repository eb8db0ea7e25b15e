// Runs a peer's networking and membership protocol in the worker thread. The application's thread calls the public
// methods remotely, through a message channel.

import type { PeerInfo } from "../../base/core/members/record.js";
import { type Logger, SILENT_LOGGER } from "../../base/logger.js";
import { monotonicMs, queueMicrotask, setInterval } from "../../base/platform-timers.js";
import type { InitialState } from "../../membership/core/discovery/snapshot.js";
import { availabilityEntries } from "../../membership/core/table/availability.js";
import type { EngineListener } from "../../membership/driver/driver.js";
import type { MessageLinks, MessageSide } from "../../membership/driver/message-links.js";
import type { Membership } from "../../mesh/core/member-lookup.js";
import type { MeshBase } from "../../mesh/mesh.js";
import { BLOCKED_REASON } from "../../routing/core/working-members.js";
import type { Engine, OperationName } from "../engine/engine.js";
import { InThreadNetwork } from "../network/in-thread-network.js";
import type { ResolvedOptions } from "../options/options.js";
import type { TlsOptions } from "../security/tls-files.js";
import { BlockedThread, HEARTBEAT_MS } from "./blocked-thread.js";
import { access, finalAnswers } from "./engine-proxy.js";
import type { WorkerChannel } from "./thread-channel.js";
import type { WorkerNotices, WorkerSetup } from "./worker-contract.js";

const BLOCKED = availabilityEntries(
  { phase: "ready", health: "not-serving" },
  { health: BLOCKED_REASON },
);

export class WorkerHost {
  readonly #channel: WorkerChannel<WorkerNotices>;
  readonly #options: ResolvedOptions;
  readonly #blocked: BlockedThread;
  /** For each link, the bytes of messages that the application's thread counts as unsent. */
  readonly #unsent = new Map<number, number>();
  // `open` sets `#network`, and `newEngine` sets the other three fields marked with `!`. The application's thread calls
  // both methods while the peer starts.
  #network!: InThreadNetwork;
  #engine!: Engine;
  #base!: MeshBase;
  #info!: PeerInfo;
  #isBlocked = false;
  /**
   * The membership state that was last reported to the application's thread. If the current state differs, that
   * thread's cache is stale.
   */
  #state: readonly unknown[] = [];

  constructor(setup: WorkerSetup, channel: WorkerChannel<WorkerNotices>) {
    const log = (level: keyof Logger) => (fields: object, message: string, kind?: string) =>
      channel.notify("log", level, fields, message, kind);
    const levels = {
      debug: log("debug"),
      info: log("info"),
      warn: log("warn"),
      error: log("error"),
    };
    const logger = setup.hasLogger ? levels : SILENT_LOGGER;
    this.#channel = channel;
    this.#options = {
      ...setup.options,
      logger,
      arbiter: undefined,
      health: undefined,
      signal: undefined,
      seedSources: [],
    };
    this.#blocked = new BlockedThread(setup.heartbeats, monotonicMs());
  }

  // The following methods give the application's thread access to the network.

  async open(): Promise<void> {
    this.#network = await InThreadNetwork.open(this.#options);
  }

  listen(address: string): Promise<number> {
    return this.#network.listen(address);
  }

  figures() {
    return this.#network.figures();
  }

  async reloadTls(tls: TlsOptions | undefined): Promise<void> {
    await this.#network.tls?.reload(tls);
  }

  async reloadKeys(keys: readonly Uint8Array[] | undefined): Promise<void> {
    await this.#network.keys?.reload(keys);
  }

  async keyIds(): Promise<string[]> {
    return (await this.#network.keys?.ids()) ?? [];
  }

  suggest(source: string, addresses: readonly string[]): void {
    this.#network.suggest(source, addresses);
  }

  setJoined(isJoined: boolean): void {
    this.#network.serveHealth(() => {
      const isSound = !this.#isBlocked && this.#network.tls?.fault(Date.now()) === undefined;
      return { isJoined: isJoined && isSound, score: this.#engine.healthScore };
    });
  }

  announceShutdown(): void {
    this.#network.announceShutdown();
  }

  close(): Promise<void> {
    return this.#network.close();
  }

  // The following methods give the application's thread access to the membership engine.

  newEngine(address: string, info: PeerInfo, beginning: InitialState) {
    const { environment } = this.#network;
    const options = { ...this.#options, info };
    const order = { address, options, environment, beginning, listener: this.#listener() };
    this.#info = info;
    this.#engine = this.#network.newEngine(order, (base) => {
      this.#base = base;
      return this.#messagesSide();
    });
    // The check for a blocked application thread must run at least once per heartbeat period. It already runs on every
    // membership event, so a timer is needed only if pings are less frequent than heartbeats.
    if (options.timing.pingPeriodMs > HEARTBEAT_MS)
      setInterval(() => this.#checkBlocked(), HEARTBEAT_MS);
    const { process, maxUnsentBytes } = this.#base;
    return { process, maxUnsentBytes };
  }

  engine(name: OperationName, argv: readonly unknown[]): unknown {
    return access(this.#engine, name, argv);
  }

  finalAnswers() {
    return finalAnswers(this.#engine);
  }

  updateInfo(info: PeerInfo): void {
    this.#info = info;
    // Let the application's own health metadata override the "thread is blocked" metadata. Blocked members still get
    // work when most members are blocked, so an unhealthy member must not appear to be merely blocked.
    const metadata = { ...BLOCKED, ...info.metadata };
    this.#engine.updateInfo(this.#isBlocked ? { ...info, metadata } : info);
  }

  // The following methods serve the message layer (the mesh), which runs in the application's thread.

  membership(name: keyof Membership, argv: readonly unknown[]): unknown {
    return access(this.#base.membership, name, argv);
  }

  links(name: keyof MessageLinks, argv: readonly unknown[]): void {
    access(this.#base.links, name, argv);
    this.#base.links.onSettled();
  }

  send(linkId: number, data: Uint8Array): void {
    if (!this.#base.links.isOpen(linkId)) return;
    this.#unsent.set(linkId, (this.#unsent.get(linkId) ?? 0) + data.length);
    this.links("send", [linkId, data]);
  }

  #listener(): EngineListener {
    const channel = this.#channel;
    return {
      onCoreChanged: () => {
        this.#checkBlocked();
        this.#reportChange();
      },
      onMemberEvent: (event) => {
        // Timestamp the event here, because a blocked application thread may handle it much later.
        const timed = { at: this.#network.environment.wallClockMs(), ...event };
        channel.notify("onMemberEvent", timed);
        const members = "previous" in event ? [event.member, event.previous] : [event.member];
        for (const { length } of members.flatMap(({ info }) => Object.values(info.metadata ?? {})))
          channel.charge(length);
      },
      onSeedOutcome: (outcome) => channel.notify("onSeedOutcome", outcome),
      onLeaveEnded: () => channel.notify("onLeaveEnded"),
      onLinkInquiryEnded: (end) => channel.notify("onLinkInquiryEnded", end),
    };
  }

  #checkBlocked(): void {
    const isBlocked = this.#blocked.check(monotonicMs());
    if (isBlocked === this.#isBlocked || this.#engine.isLeaving) return;
    this.#isBlocked = isBlocked;
    // Defer the update, because this may run inside a callback of the membership protocol, which is not re-entrant.
    queueMicrotask(() => this.updateInfo(this.#info));
  }

  /**
   * Notifies the application's thread if the membership state has changed since the last notification. Most protocol
   * events change nothing, and should not wake that thread.
   */
  #reportChange(): void {
    const { fingerprint, listSize, whyUnlisted, isUnanswered, isListComplete } = this.#engine;
    const { membership } = this.#base;
    const state = [
      fingerprint,
      listSize,
      whyUnlisted,
      isUnanswered,
      isListComplete,
      membership.neighbours(),
      membership.wallMs(0),
      membership.commonMs(0),
    ];
    if (state.every((part, index) => part === this.#state[index])) return;
    this.#state = state;
    this.#channel.notify("onCoreChanged", membership.neighbours());
  }

  #messagesSide(): MessageSide {
    const channel = this.#channel;
    return {
      onLinkReady: (link) => channel.notify("onLinkReady", link),
      onLinkOver: (linkId, breakage) => {
        this.#unsent.delete(linkId);
        channel.notify("onLinkOver", linkId, breakage);
      },
      onData: (linkId, data) => {
        // Copy the bytes first, because posting a view would clone its whole underlying buffer.
        channel.notify("onData", linkId, new Uint8Array(data));
        channel.charge(data.length);
      },
      onDrained: (linkId) => {
        const left = this.#base.links.unsentBytes(linkId);
        const taken = (this.#unsent.get(linkId) ?? 0) - left;
        if (taken <= 0) return;
        this.#unsent.set(linkId, left);
        channel.notify("onTaken", linkId, taken);
      },
      onMemberDead: (address, status) => channel.notify("onMemberDead", address, status),
      onClockStep: (stepMs) => channel.notify("onClockStep", stepMs),
      // `drain` and `drainData` are no-ops in the worker, because the application's thread flushes its own outgoing
      // messages when it handles the worker's notifications.
      drain: () => {},
      drainData: () => {},
    };
  }
}
