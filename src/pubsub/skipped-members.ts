// Detects lost pub/sub messages. A subscription can complete before a slow member has acknowledged it, and that member
// may publish matching messages in the meantime without sending them to the subscriber.
//
// The subscriber therefore asks that member how long ago it last published such a message. The subscription reaches the
// member before this query does, so no message can be missed after the reply. Network delay only makes the missed
// message appear more recent, so no loss is overlooked.

import { setLatest } from "../base/core/collections/latest-entries.js";
import { GENERATION_EPOCH_MS } from "../base/core/members/own-record.js";
import type { Member } from "../membership/core/table/member.js";
import type { ChannelDirectory } from "./channel-directory.js";
import type { PubSubContext } from "./pubsub-context.js";

const MISSED_AGE = "gossip/pubsub/missed";
const TIMEOUT_MS = 60_000;
/**
 * This peer asks a member that joins about missed messages only if the member's process is old enough. The process must
 * have started at least this long before it dropped out of our member list (or, for an unknown member, before our
 * pub/sub started). The margin keeps members that start together from all querying each other.
 */
const START_MS = 2_000;

type OnMissed<Client> = (from: string, clients: readonly Client[]) => void;

export class SkippedMembers<Client> {
  readonly #context: PubSubContext;
  readonly #directory: ChannelDirectory;
  readonly #onMissed: OnMissed<Client>;
  /**
   * The members that are currently being queried about missed messages. For each, it holds the local clients that need
   * another query afterwards, with the time from which each client should have received messages.
   */
  readonly #waiting = new Map<string, Map<Client, number>>();
  readonly #createdAtMs: number;
  readonly #failedAtMs = new Map<string, number>();
  readonly #subscribedAtMs = new Map<Client, number>();

  constructor(context: PubSubContext, directory: ChannelDirectory, onMissed: OnMissed<Client>) {
    this.#context = context;
    this.#directory = directory;
    this.#onMissed = onMissed;
    this.#createdAtMs = context.environment.now();
    // Register the handler directly. `peer.handle` would have the side effect of making this peer eligible to own keys.
    context.requests.handlers.add(MISSED_AGE, {}, (_, { from }) =>
      String(context.environment.now() - directory.missedAtMs(from)),
    );
  }

  onSubscribed(client: Client, skipped: readonly string[]): void {
    const { environment, mesh } = this.#context;
    const now = environment.now();
    this.#subscribedAtMs.set(client, now);
    for (const address of skipped) {
      // Do not open a new link just to query a member that has no pub/sub client.
      if (this.#directory.hasClient(address) || mesh.context.links.to(address))
        this.#check(address, client, now);
    }
  }

  onClosed(client: Client): void {
    this.#subscribedAtMs.delete(client);
  }

  onFailed({ address }: Member): void {
    const { environment, limits } = this.#context;
    setLatest(this.#failedAtMs, address, environment.now(), limits.maxMembers);
  }

  /**
   * Checks whether this peer's clients missed messages from a member that has just joined. The member may have been
   * publishing on the other side of a split, unaware of subscriptions that were made during the split.
   */
  onJoined({ address }: Member): void {
    const { environment, mesh } = this.#context;
    const generation = mesh.context.membership.liveMembers().get(address)?.generation;
    if (generation === undefined) return;
    const startedAtMs = GENERATION_EPOCH_MS + generation;
    const absentSinceMs = this.#failedAtMs.get(address) ?? this.#createdAtMs;
    this.#failedAtMs.delete(address);
    const absentMs = environment.now() - absentSinceMs;
    // Skip a process that started only recently. It receives our subscriptions before it publishes, so we missed none
    // of its messages.
    if (environment.wallClockMs() - startedAtMs < absentMs + START_MS) return;
    for (const [client, atMs] of this.#subscribedAtMs) {
      if (atMs < absentSinceMs) continue;
      // Wait until the member has acknowledged our subscriptions before querying it. The query must not overtake them,
      // and only recent subscriptions are automatically sent ahead of a request.
      void this.#directory.confirmed().then(() => this.#check(address, client, absentSinceMs));
    }
  }

  #check(address: string, client: Client, sinceMs: number): void {
    const waiting = this.#waiting.get(address);
    if (waiting === undefined) void this.#askFor(address, new Map([[client, sinceMs]]));
    else waiting.set(client, Math.min(sinceMs, waiting.get(client) ?? sinceMs));
  }

  async #askFor(address: string, waiting: Map<Client, number>): Promise<void> {
    this.#waiting.set(address, waiting);
    const hadClient = this.#directory.hasClient(address);
    while (waiting.size > 0) {
      const asking = [...waiting];
      waiting.clear();
      const ageMs = await this.#missedAgeMs(address, hadClient);
      const missedAtMs = this.#context.environment.now() - ageMs;
      const clients = asking.flatMap(([client, sinceMs]) =>
        sinceMs <= missedAtMs ? [client] : [],
      );
      if (!this.#context.isEnding()) this.#onMissed(address, clients);
    }
    this.#waiting.delete(address);
  }

  async #missedAgeMs(address: string, hadClient: boolean): Promise<number> {
    const { requests, shutdown } = this.#context;
    try {
      const options = { timeoutMs: TIMEOUT_MS, signal: shutdown };
      const request = requests.prepare(MISSED_AGE, null, options);
      return Number(await requests.request(address, request));
    } catch {
      // The query for missed messages failed, for example because the member is gone, or has no
      // pub/sub client. If the member has or had a client, assume the worst: that a message was missed just now (age
      // 0).
      return hadClient || this.#directory.hasClient(address) ? 0 : Number.POSITIVE_INFINITY;
    }
  }
}
