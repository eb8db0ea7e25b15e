// The sharded counters and the singleton of a random simulation. Most processes may hold shards and run the singleton
// (they are candidates). The other processes only send requests.

import { GossipError } from "../../../src/base/core/errors.js";
import { randomIndex } from "../../../src/base/core/random.js";
import type { MemberEvent } from "../../../src/membership/core/table/member.js";
import { isTakingWork } from "../../../src/routing/core/working-members.js";
import type { CloseContext } from "../../../src/shards/open-shards.js";
import type { Shards } from "../../../src/shards/shards.js";
import type { SingletonContext } from "../../../src/shards/singleton.js";
import type { StepObserver } from "../../../src/simulator/world/observers.js";
import type { SimPeer } from "../../../src/simulator/world/sim-peer.js";
import { type Copy, ShardAccount, type ShardMember } from "../checkers/shards.js";
import type { ApplicationsContext } from "./applications.js";

const COUNT = 6;
const SINGLETON = "the singleton";
const NAMES = [...Array.from({ length: COUNT }, (_, shard) => `shard ${shard}`), SINGLETON];
const REQUESTS = 60;
const STANDBY_SHARE = 0.25;
const MOST_WORK_MS = 600;
/** The time allowed for a member's shard claims to reach the other members after it returns from a failure. */
const ACQUAINTED_MS = 2_000;
const SETTLED_WITHIN_MS = 60_000;
const LOOK_MS = 500;

interface Application extends ShardMember {
  readonly shards: Shards<Copy>;
  readonly isCandidate: boolean;
  /** For each member's address, when this process listed that member again after a failure. */
  readonly metAtMs: Map<string, number>;
  /** When each member was last added to the list, also for the first time. */
  readonly joinedAtMs: Map<string, number>;
  readonly failed: Set<string>;
}

/** Runs sharded counters and a singleton in the processes of a random simulation, and checks their guarantees. */
export class ShardApplications implements StepObserver {
  readonly #context: ApplicationsContext;
  readonly #account: ShardAccount;
  readonly #applications = new Map<SimPeer, Application>();
  /**
   * The standby peers: they are able to hold shards, but stay cordoned until they see a member fail. Their purpose is
   * to change the placement of shards at the very moment when some shards have no holder.
   */
  readonly #standbys = new Set<SimPeer["peer"]>();
  readonly #isMerging: boolean;
  #isOver = false;

  constructor(context: ApplicationsContext) {
    const { sim, random, endMs, violate } = context;
    this.#context = context;
    this.#isMerging = random() < 0.5;
    this.#account = new ShardAccount((message, observer) =>
      violate("shards", message, { observer }),
    );
    for (let request = 0; request < REQUESTS; request += 1)
      sim.after(random() * endMs, () => this.#send(request));
  }

  onStart(sim: SimPeer): void {
    if (sim.native === undefined || this.#isOver) return;
    const { peer } = sim;
    const account = this.#account;
    const isCandidate = this.#context.random() < 0.8;
    const onError = ({ code }: GossipError): void => {
      if (code === "STATE_LOST") account.onLossReported(member);
    };
    const work = (): Promise<void> => this.#work(sim);
    const open = async (shard: number, bytes: Uint8Array | undefined): Promise<Copy> => {
      const handedOver = bytes && JSON.parse(Buffer.from(bytes).toString());
      if (this.#applications.get(sim) !== member) throw new Error("the process has ended");
      const copy = account.onOpen(`shard ${shard}`, member, handedOver);
      await work();
      return copy;
    };
    const close = async (copy: Copy, _shard: number, { reason }: CloseContext) => {
      if (reason === "conflict") account.onConflict(copy);
      const bytes = Buffer.from(JSON.stringify({ id: copy.id, count: copy.count }));
      await work();
      if (this.#applications.get(sim) === member) account.onClosed(copy, reason !== "conflict");
      return bytes;
    };
    const merge = this.#isMerging ? work : undefined;
    const shards = peer.shards("counters", {
      count: COUNT,
      ...(isCandidate ? { open, close, merge, onError } : {}),
    });
    const member: Application = { ...this.#viewOf(sim), shards, isCandidate };
    this.#applications.set(sim, member);
    account.onStart(member);
    if (!isCandidate) return;
    if (this.#context.random() < STANDBY_SHARE) {
      this.#standbys.add(peer);
      void peer.cordon("a standby");
    }
    shards.handle("add", {}, async (copy, task) => {
      await work();
      if (this.#applications.get(sim) !== member) return;
      account.onServed(copy, Number(Buffer.from(task).toString()));
    });
    const run = async ({ signal }: SingletonContext): Promise<void> => {
      if (this.#applications.get(sim) !== member) return;
      const copy = account.onOpen(SINGLETON, member);
      await new Promise((resolve) => signal.addEventListener("abort", resolve));
      await work();
      account.onClosed(copy, false);
    };
    peer.singleton("job", run, { onError });
  }

  onEnd(sim: SimPeer): void {
    const member = this.#applications.get(sim);
    if (member !== undefined) this.#account.onEnd(member);
    this.#applications.delete(sim);
  }

  onMemberEvent(observer: SimPeer, { type, member }: MemberEvent): void {
    const application = this.#applications.get(observer);
    if (type === "member-failed") application?.failed.add(member.address);
    if (type === "member-failed" && this.#standbys.delete(observer.peer))
      observer.host.work(0, () => this.#uncordon(observer));
    if (type === "member-joined")
      application?.joinedAtMs.set(member.address, this.#context.sim.nowMs);
    // Treat the joining member as returning from a failure if any process has seen it fail, even if this process has
    // not. A process that started after the failure also still has to receive the member's shard claims.
    const wasFailed = ({ failed }: Application): boolean => failed.has(member.address);
    if (type === "member-joined" && this.#applications.values().some(wasFailed))
      application?.metAtMs.set(member.address, this.#context.sim.nowMs);
  }

  /**
   * Runs the simulation until every leaving peer has finished leaving. Handing over shards depends on promises, which
   * cannot settle during the synchronous membership checks that follow.
   */
  async finishLeaves(): Promise<void> {
    const { sim } = this.#context;
    await this.#runUntil(() => sim.peers.every((peer) => !peer.isRunning || !peer.isLeaving));
  }

  /**
   * Checks that in a settled cluster each shard is open at exactly one member, provided that some member can hold
   * shards and takes work. Then makes all members hand over their shards at once, and checks that each hand-over
   * completes.
   */
  async checkAndStop(): Promise<void> {
    const { violate } = this.#context;
    await this.#runUntil(() => this.#unsettled().length === 0);
    for (const message of this.#unsettled()) violate("shards", message);
    this.#account.checkLosses();
    this.#isOver = true;
    const holding = new Set(this.#applications.keys());
    for (const sim of holding) void sim.peer.handOver().then(() => holding.delete(sim));
    await this.#runUntil(() => holding.size === 0);
    for (const { address } of holding)
      violate("shards", `the hand-over of ${address} does not end`);
  }

  /**
   * Call it after time has advanced synchronously since `sinceMs`. An `open` that was decided before two members met
   * runs only now, so they count as having just met.
   */
  onFrozen(sinceMs: number): void {
    for (const { joinedAtMs, metAtMs } of this.#applications.values())
      for (const [address, atMs] of joinedAtMs)
        if (atMs >= sinceMs) metAtMs.set(address, this.#context.sim.nowMs);
  }

  #viewOf({ peer }: SimPeer): Omit<Application, "shards" | "isCandidate"> {
    const [metAtMs, failed] = [new Map<string, number>(), new Set<string>()];
    const isListed = ({ address }: ShardMember): boolean => peer.members().has(address);
    const isNew = (address: string): boolean =>
      this.#context.sim.nowMs - (metAtMs.get(address) ?? -ACQUAINTED_MS) < ACQUAINTED_MS;
    return {
      address: peer.address,
      metAtMs,
      joinedAtMs: new Map(),
      failed,
      overlooks: (other) => !isListed(other) || isNew(other.address),
      outnumbers: (other) => {
        const listed = [...this.#applications.values()].filter(isListed);
        return failed.has(other.address) && !isListed(other) && listed.length > failed.size;
      },
    };
  }

  #uncordon({ peer, isLeaving, hasYielded }: SimPeer): void {
    if (!isLeaving && !hasYielded) peer.uncordon();
  }

  async #runUntil(isReached: () => boolean): Promise<void> {
    for (let ms = 0; ms < SETTLED_WITHIN_MS && !isReached(); ms += LOOK_MS) {
      await this.#context.sim.runForAsync(LOOK_MS);
    }
  }

  #unsettled(): readonly string[] {
    const present = [...this.#applications].filter(([sim]) => !sim.isLeaving && !sim.hasYielded);
    const hasCandidate = present.some(([{ peer }, { isCandidate }]) => {
      const own = peer.members().get(peer.address);
      return isCandidate && own !== undefined && isTakingWork(own) && peer.health().isJoined;
    });
    return NAMES.flatMap((name) => {
      const holders = this.#account
        .holdersOf(name)
        .filter((holder) => present.some(([, each]) => each === holder));
      if (holders.length === 1 || (holders.length === 0 && !hasCandidate)) return [];
      return `${name} is open at ${holders.map(({ address }) => address).join(" and ") || "no member"}`;
    });
  }

  #send(request: number): void {
    const { sim, random, untilMs } = this.#context;
    const all = [...this.#applications];
    const [peer, application] = all[randomIndex(Math.max(1, all.length), random)] ?? [];
    if (sim.nowMs >= untilMs) return;
    peer?.host.work(0, () => {
      void application?.shards.request(`key-${request}`, "add", request).catch((error: unknown) => {
        if (!(error instanceof GossipError)) throw error;
      });
    });
  }

  /**
   * Simulates work of a random duration on the process's own timer. It is suspended while the process is paused, and
   * never completes after a crash.
   */
  #work({ host }: SimPeer): Promise<void> {
    const durationMs = MOST_WORK_MS * this.#context.random() ** 3;
    return new Promise((resolve) => host.setTimer(resolve, durationMs));
  }
}
