// Opens the Redis store at an agent, and connects what its clients share: the link to the primary, the subscribers, and
// the primary itself, which runs here while this agent holds the store.

import { createHash } from "node:crypto";
import { hubOf } from "../adapters/pubsub/shared-hub.js";
import type { WaitOptions } from "../base/time/waits.js";
import type { Peer } from "../peer/peer.js";
import { type AtomicOptions, AtomicStore } from "../store/atomic-store.js";
import type { Services } from "./agent-commands/agent-command.js";
import { COMMANDS } from "./agent-commands/all-commands.js";
import { answerClientQuestions } from "./agent-commands/client-commands.js";
import { answerInfoQuestions } from "./agent-commands/info.js";
import { answerMessageQuestions, countNames } from "./agent-commands/messages.js";
import { REDIS_STORE, SIGNAL, UNIT } from "./core/batch-format.js";
import { totalsIn } from "./core/data/keyspace.js";
import { type MemoryLimits, memoryLimitsOf } from "./core/limits.js";
import { expandedFlags } from "./core/notification-flags.js";
import { unpack } from "./core/packing.js";
import { Primary } from "./core/primary/primary.js";
import type { PrimaryHost } from "./core/primary/primary-host.js";
import { LuaRunner } from "./lua/lua-runner.js";
import { AgentRoster } from "./services/agent-roster.js";
import { AgentSettings } from "./services/agent-settings.js";
import { Channels } from "./services/channels.js";
import { ClusterFigures } from "./services/cluster-figures.js";
import { EventFollower } from "./services/event-follower.js";
import { Figures } from "./services/figures.js";
import { Monitors } from "./services/monitors.js";
import { microsecondClock, stepDetector, WakeTimer } from "./services/primary-clocks.js";
import { PrimaryLink } from "./services/primary-link.js";
import { ReadCache } from "./services/read-cache.js";
import { RedisHost } from "./services/redis-host.js";
import { SLOW_LOG, SlowLog } from "./services/slow-log.js";
import { bytesOf } from "./services/text-bytes.js";
import { Trackers } from "./services/trackers.js";
import { RedisKeys } from "./whole-keys/redis-keys.js";
import { Upgrade } from "./whole-keys/upgrade.js";

/** The number of client ids for each agent. An id is the agent's random number times this, plus a counter. */
const IDS_OF_AGENT = 2 ** 30;
/** How long an agent that holds no keys waits for a holder, before it logs why its port is closed. */
const HOLDER_WAIT_MS = 5_000;

export interface ServiceOptions {
  readonly password?: string | undefined;
  readonly store?: AtomicOptions | undefined;
  /** Redis's setting `notify-keyspace-events`. */
  readonly notifications?: string | undefined;
  /** The file of the Lua engine, which is read at the first script. */
  readonly enginePath: URL | string;
}

export class AgentServices implements Services {
  readonly environment: Services["environment"];
  readonly limits: MemoryLimits;
  readonly figures: Figures;
  readonly traffic: Services["traffic"];
  readonly slowLog: SlowLog;
  readonly monitors: Monitors;
  readonly scripts: LuaRunner;
  readonly link: PrimaryLink;
  readonly cache: ReadCache;
  readonly roster: AgentRoster;
  readonly settings: AgentSettings;
  readonly clusterFigures: ClusterFigures;
  readonly channels: Channels;
  readonly follower: EventFollower;
  readonly trackers: Trackers = new Trackers(this);
  readonly clients: Services["clients"] = new Map();
  readonly blocked: Services["blocked"] = new Set();
  readonly commands = COMMANDS;
  readonly password: string | undefined;
  readonly #store: AtomicStore;
  readonly #upgrade: Upgrade;
  readonly #wakeTimer: WakeTimer;
  #lastId: number;

  /** `onBuffered` counts the memory of messages that several connections share. */
  constructor(peer: Peer, options: ServiceOptions, onBuffered: (change: number) => void) {
    const { environment } = peer;
    const hub = hubOf(peer);
    const host = new RedisHost(peer);
    this.environment = environment;
    this.limits = memoryLimitsOf(environment.memory?.heap().limitBytes);
    this.password = options.password && bytesOf(options.password);
    this.#lastId = IDS_OF_AGENT * (environment.uniqueId() % 2 ** 22);
    this.figures = new Figures(peer.logger, environment);
    this.traffic = this.figures.traffic;
    this.roster = new AgentRoster(peer, (addresses) => hub.leaveOut(addresses));
    const nowMicros = microsecondClock(environment);
    this.scripts = new LuaRunner(options.enginePath, environment, this.limits);
    this.monitors = new Monitors(this.roster, environment, nowMicros);
    this.slowLog = new SlowLog(this.roster, (id) => {
      const client = this.clients.get(id);
      return client === undefined ? null : [client.output.address, client.name ?? ""];
    });
    this.channels = new Channels(hub, onBuffered, () => {
      this.#wakeTimer.stop();
      this.follower.stop();
    });
    this.#wakeTimer = new WakeTimer(environment, () => this.link.ask(UNIT.unblock, [], true));
    this.cache = this.#newCache();
    const primaryHost = this.#primaryHostOf(peer, options, nowMicros);
    this.#store = AtomicStore.open(host.stores, REDIS_STORE, options.store ?? {}, {
      program: (view) => {
        const primary = new Primary(view, primaryHost);
        return (request, from, ageMs) => primary.run(request, from, ageMs);
      },
      countKeys: (counts) => totalsIn(counts).keys,
      shareOf: (whenFull) => this.figures.shareOf(this.settings.chosen.whenFull ?? whenFull),
      onSignal: (text) => this.#onSignal(text),
      onRevoked: (hashes) => this.cache.revoke(hashes),
      onRouteChanged: () => this.follower.catchUpSoon(),
    });
    this.settings = new AgentSettings(peer, this.roster, this.#store);
    this.link = this.#newLink();
    this.clusterFigures = new ClusterFigures(this.link, this.roster, environment, () =>
      countNames(this),
    );
    this.follower = new EventFollower({
      link: this.link,
      environment,
      hasSubscribers: () => this.channels.hasSubscribers || this.trackers.needsLog,
      hasWaiters: () => this.blocked.size > 0,
      onEntry: (entry) =>
        this.channels.deliver(entry, (...event) => this.trackers.onEvent(...event)),
      onLost: () => {
        this.channels.onLost();
        this.trackers.closeAll();
      },
    });
    for (const answer of [answerClientQuestions, answerMessageQuestions, answerInfoQuestions])
      answer(this);
    this.#upgrade = new Upgrade(peer, new RedisKeys(this.link), options.store ?? {});
    host.showFigures(this.figures);
  }

  /** Resolves when the keys can be served. */
  async ready(options: WaitOptions = {}): Promise<void> {
    const cancel = this.environment.setTimer(() => {
      if (this.#store.lacksHolder)
        this.figures.warnOnce(
          "the port opens once an agent holds the keys: start one without --redis-hold false",
        );
    }, HOLDER_WAIT_MS);
    await this.#store.ready(options).finally(cancel);
    await this.#upgrade.run(options.signal);
  }

  newClientId(): number {
    this.#lastId += 1;
    return this.#lastId;
  }

  #newLink(): PrimaryLink {
    return new PrimaryLink(this.#store, this.environment, {
      cache: this.cache,
      onNewToken: () => {
        for (const queue of this.blocked) queue.wake();
        // A merge of two copies changes keys without an event, and starts a new primary.
        this.trackers.invalidateAll();
        if (this.follower.isFollowing) this.follower.catchUpSoon();
      },
      onOutage: (cause) => {
        this.figures.onOutage(cause);
        this.trackers.onOutage(cause !== undefined);
      },
    });
  }

  #newCache(): ReadCache {
    return new ReadCache({
      clock: this.environment,
      limits: this.limits,
      counts: this.traffic,
      mayUse: (permit, now) => this.#store.mayUse(permit, now),
      mayEvict: () => (this.settings.chosen.whenFull ?? this.#store.rules.whenFull) !== "refuse",
      reportUses: (headKeys) => void this.link.ask(UNIT.uses, headKeys).catch(() => {}),
    });
  }

  #primaryHostOf(peer: Peer, options: ServiceOptions, nowMicros: () => number): PrimaryHost {
    const { environment } = peer;
    return {
      random: environment.random,
      scripts: this.scripts,
      limits: this.limits,
      counts: this.traffic,
      notificationFlags: expandedFlags(options.notifications ?? "") ?? "",
      nowMicros,
      hasClockStepped: stepDetector(environment),
      sha256: (key) => createHash("sha256").update(key, "latin1").digest("base64url"),
      audienceOf: (channel, isSharded) =>
        this.channels.countOf(channel, isSharded ? "sharded" : "channels", true),
      relay: (entry) => this.channels.relay(entry),
      wakeAt: (atMs) => this.#wakeTimer.set(atMs),
      onScriptCall: (name, database, words) => {
        this.traffic.onCommand(name, environment.now());
        this.monitors.onCommand(name, database, "lua", words);
      },
      onRun: (name, words, micros, hasFailed, lane) => {
        const counts = this.traffic.of(name);
        counts.usec += micros;
        if (hasFailed) counts.failed_calls += 1;
        if (micros >= SLOW_LOG.micros)
          void this.slowLog.add(nowMicros(), micros, words, Number.parseInt(lane, 10));
      },
      hasOlderHolder: () => this.settings.hasOlderHolder,
      holderSettings: () => this.settings.holderSettings(),
      onChosen: (limits) => this.settings.onChosen(limits),
      onNearlyFull: (usedBytes, maxBytes) => this.figures.onNearlyFull(usedBytes, maxBytes),
      onRefusal: (refusal) => this.figures.onRefusal(refusal),
      onFault: (error) =>
        peer.logger.error({ err: error }, "redis: a command met an internal error"),
    };
  }

  #onSignal(text: string): void {
    const fields = unpack(text, 1);
    if (text[0] === SIGNAL.follow) return this.follower.catchUpSoon();
    if (text[0] === SIGNAL.entry) {
      const [id = "", number, entry = ""] = fields;
      // Defer the delivery until the store has handled this frame. It may close a subscriber, which would re-enter the
      // peer.
      return void Promise.resolve().then(() => this.follower.onEntry(id, Number(number), entry));
    }
    for (const ticket of fields) {
      const queue = this.clients.get(Number.parseInt(ticket, 10))?.queue;
      if (queue?.ticket === ticket) queue.wake();
      else this.link.ask(UNIT.unblock, [ticket]).catch(() => {});
    }
  }
}
