// The simulated applications of a random simulation. While faults are injected, each native peer publishes and
// subscribes to topics, asks and answers questions, and handles requests for the keys that it owns. Any violated
// guarantee is reported.

import { GossipError } from "../../../src/base/core/errors.js";
import { type Random, randomIndex } from "../../../src/base/core/random.js";
import type { MemberEvent } from "../../../src/membership/core/table/member.js";
import type { HandlerRemoval } from "../../../src/requests/handlers.js";
import { SubscriberAccount } from "../../../src/simulator/checkers/subscribers.js";
import type { Violate } from "../../../src/simulator/checkers/violation.js";
import type { FaultKind, StepObserver } from "../../../src/simulator/world/observers.js";
import type { SimProcess } from "../../../src/simulator/world/processes.js";
import type { SimPeer } from "../../../src/simulator/world/sim-peer.js";
import type { Simulator } from "../../../src/simulator/world/simulator.js";
import { Audiences } from "../checkers/audiences.js";
import { SubscriptionOrder } from "../checkers/message-order.js";
import { keyOf, OwnerAccount } from "../checkers/owners.js";
import { QuestionAccount } from "../checkers/questions.js";
import { differingMessages, laggingLogs, misleadingHashes } from "../checkers/topic-logs.js";
import { ChatRooms } from "./chat-rooms.js";
import { RequestBursts } from "./request-bursts.js";
import { SharedState } from "./shared-state.js";
import type { WorkloadContext } from "./workload-context.js";

/** The topics in use. Every application subscribes to the first topic. */
const TOPICS = ["news", "prices", "logs", "rest"] as const;
const QUESTION = "echo";
/** The name of the request that is sent to the owner of a key. */
const TASK = "work on a key";
/** The applications of a simulation together perform `FEWEST_ACTS` actions, plus a random number below `MORE_ACTS`. */
const FEWEST_ACTS = 5;
const MORE_ACTS = 30;
const MOST_AT_ONCE = 12;
/** The payload size of the occasional long topic message that the applications publish. */
const LONG_BYTES = 60_000;
/**
 * Long messages are published only on networks with at least this bandwidth. On a slower network, probes would wait
 * behind them for seconds.
 */
const WIDE_BYTES_PER_MS = 10_000;
const QUESTION_TIMEOUT_MS = 3_000;
/** The longest time that a slow handler or a slow subscriber spends on one request or message. */
const MOST_WORK_MS = 800;
/**
 * In the final check, each running application must receive the last message of every application, or a gap that covers
 * it, within this time.
 */
const DELIVERED_WITHIN_MS = 30_000;
const LOOK_MS = 500;

/**
 * The simulator, the random generator, the time limits and the violation callback that the simulated applications use.
 */
export interface ApplicationsContext {
  readonly sim: Simulator;
  readonly random: Random;
  /** The end of the period in which the applications' random actions are scheduled. */
  readonly endMs: number;
  /** Actions from this time on are skipped, so that a run can be replayed without its later part. */
  readonly untilMs: number;
  readonly violate: Violate;
}

/**
 * A subscriber's position in a topic, from which another subscriber can resume. `account` is the checker state for the
 * events read so far.
 */
interface Place {
  readonly topic: string;
  readonly cursor: string;
  readonly account: SubscriberAccount;
}

/** The application state of one process. */
interface Application {
  readonly sim: SimPeer;
  /** Checks the events that this process receives through its subscription to `TOPICS[0]`. */
  readonly account: SubscriberAccount;
  /** Removes the process's question handler. Undefined while the handler is not registered. */
  removal: HandlerRemoval | undefined;
  place: Place | undefined;
  isOver: boolean;
}

/**
 * Runs a simulated application in every native peer of a random simulation, and checks the guarantees of the features
 * that the applications use.
 */
export class Applications implements StepObserver {
  readonly #context: ApplicationsContext;
  readonly #questions: QuestionAccount;
  readonly #owners: OwnerAccount;
  readonly #order: SubscriptionOrder;
  readonly #chat: ChatRooms;
  readonly #state: SharedState;
  readonly #bursts: RequestBursts;
  readonly #applications = new Map<SimPeer, Application>();
  readonly #audiences = new Audiences();
  #asked = 0;

  constructor(context: ApplicationsContext) {
    const { sim, random, endMs, violate } = context;
    this.#context = context;
    const shared: WorkloadContext = {
      ...context,
      work: () => this.#work(),
      audienceOf: (caller) => this.#audiences.begin(caller, [...this.#applications.keys()]),
    };
    this.#order = new SubscriptionOrder(sim, violate);
    this.#chat = new ChatRooms(shared, this.#order);
    this.#state = new SharedState(shared);
    this.#questions = new QuestionAccount((message, observer) => {
      violate("questions", message, { observer });
    });
    this.#owners = new OwnerAccount((message, observer) => {
      violate("owners", message, { observer });
    });
    this.#bursts = new RequestBursts(
      () => this.#work(),
      (message, observer) => violate("questions", message, { observer }),
    );
    const acts = FEWEST_ACTS + randomIndex(MORE_ACTS, random);
    for (let act = 0; act < acts; act += 1) sim.after(random() * endMs, () => this.#act());
  }

  onStart(peer: SimPeer): void {
    if (peer.native === undefined) return;
    const account = new SubscriberAccount();
    const removal = this.#handle(peer);
    const process = peer.peer;
    process.handle(TASK, {}, (task) => this.#owners.onServed(numberOf(task), process));
    this.#bursts.handle(process);
    const application = { sim: peer, account, removal, place: undefined, isOver: false };
    this.#applications.set(peer, application);
    this.#chat.onStart(peer);
    this.#state.onStart(peer);
    const from = this.#context.random() < 0.5 ? "now" : "retained";
    void this.#read(application, { topic: TOPICS[0], cursor: from, account });
  }

  onMemberEvent(observer: SimPeer, { type, member }: MemberEvent): void {
    if (type !== "member-failed" && type !== "member-left") return;
    this.#order.onRemoved(member.address);
    this.#audiences.onRemoved(observer, member.address);
  }

  onFault(kind: FaultKind, processes: readonly SimProcess[]): void {
    if (kind === "jump-clock") this.#state.onClockJump(processes);
  }

  onEnd(peer: SimPeer): void {
    const application = this.#applications.get(peer);
    if (application !== undefined) application.isOver = true;
    this.#applications.delete(peer);
  }

  /**
   * The final check of a settled cluster. Each application publishes one message, which all must receive or be told of
   * by a gap. Each also asks one question, to which all members must reply.
   */
  async checkAtRest(): Promise<void> {
    const { sim, violate } = this.#context;
    const present = this.#present;
    const peers = present.map((each) => each.sim);
    const ids = present.flatMap((each) => this.#publish(each, TOPICS[0], "the last"));
    for (const each of present) void this.#ask(each, { name: QUESTION, share: 1 });
    const untold = (): string[] => {
      if (this.#isBeyondLimit) return [];
      return [...present.flatMap((each) => undeliveredOf(each, ids)), ...laggingLogs(peers)];
    };
    for (let ms = 0; ms < DELIVERED_WITHIN_MS && untold().length > 0; ms += LOOK_MS) {
      await sim.runForAsync(LOOK_MS);
    }
    for (const message of [...untold(), ...differingMessages(peers), ...misleadingHashes(peers)]) {
      violate("messages", message);
    }
    this.#owners.checkAgreement(peers);
    this.#state.beginRest(peers);
    // Check the chat rooms first. That takes longer than any question's timeout, so all questions must have completed
    // by the time of `checkEnded`.
    await this.#chat.checkAtRest(peers);
    this.#questions.checkEnded();
    await this.#state.checkAtRest(() => this.#present.map((each) => each.sim));
  }

  get #present(): Application[] {
    return [...this.#applications.values()].filter((each) => isPresent(each.sim));
  }

  /** Whether any peer has rejected a publisher because of its limit on publishers. Delivery is then not guaranteed. */
  get #isBeyondLimit(): boolean {
    return this.#applications
      .keys()
      .some(({ peer }) => peer.stats().rejected["too-many-publishers"] > 0);
  }

  #act(): void {
    const { sim, random, untilMs } = this.#context;
    const present = this.#present;
    const [actor, draw] = [present[randomIndex(Math.max(1, present.length), random)], random()];
    if (actor === undefined || sim.nowMs >= untilMs) return;
    actor.sim.host.work(0, () => {
      if (!actor.isOver && isPresent(actor.sim)) this.#actAs(actor, draw);
    });
  }

  #actAs(actor: Application, draw: number): void {
    const { random } = this.#context;
    this.#owners.onEpoch(actor.sim.peer);
    if (random() < 0.4) this.#state.write(actor.sim);
    if (random() < 0.05) this.#state.storm(this.#present.map((each) => each.sim));
    if (draw < 0.15) void this.#chat.talk(actor.sim);
    else if (draw < 0.35) this.#publishSome(actor);
    else if (draw < 0.4) this.#reportCalls(actor);
    else if (draw < 0.5) void this.#askByEpoch(actor);
    else if (draw < 0.55) this.#bursts.send(actor.sim.peer, random() < 0.5);
    else if (draw < 0.6) void this.#ask(actor, { name: QUESTION, share: 1 });
    else if (draw < 0.7) void this.#ask(actor, { name: QUESTION, share: 0.3 });
    else if (draw < 0.75) void this.#ask(actor, { name: "nothing of the kind", share: 0.3 });
    else if (draw < 0.8) {
      void this.#ask(actor, { name: QUESTION, share: 0.5, givesUpInMs: 100 * random() });
    } else if (draw < 0.9) this.#subscribe(actor);
    else if (draw < 0.95) void this.#suspendHandler(actor);
    else if (draw < 0.97) void this.#askLinks(actor.sim);
    else if (draw < 0.98) void actor.sim.peer.cordon("for a while");
    else if (draw < 0.99) actor.sim.peer.uncordon();
    else void this.#askOwner(actor);
  }

  #publishSome(actor: Application): void {
    const { random } = this.#context;
    const topic = random() < 0.7 ? TOPICS[0] : (TOPICS[randomIndex(TOPICS.length, random)] ?? "");
    const isLong = random() < 0.1 && this.#isWide;
    for (let left = randomIndex(MOST_AT_ONCE, random); left >= 0; left -= 1) {
      this.#publish(actor, topic, isLong ? "x".repeat(LONG_BYTES) : "news");
    }
  }

  get #isWide(): boolean {
    const { network, processes } = this.#context.sim;
    const isNarrowed = processes.some(({ host }) => host.bytesPerMs !== undefined);
    return network.bytesPerMs >= WIDE_BYTES_PER_MS && !isNarrowed;
  }

  /** Publishes a message. Returns an array with the message's ID, or an empty array if the publish queue was full. */
  #publish({ sim: { peer } }: Application, topic: string, text: string): string[] {
    try {
      return [peer.topic(topic).publish(Buffer.from(text))];
    } catch (error) {
      if (error instanceof GossipError && error.code === "TOO_MANY_MESSAGES") return [];
      throw error;
    }
  }

  /**
   * Adds a subscriber to a process. It either resumes from the cursor of an earlier subscriber in that process, or
   * starts with a random topic's retained messages.
   */
  #subscribe(actor: Application): void {
    const { random } = this.#context;
    const { place } = actor;
    const topic = TOPICS[randomIndex(TOPICS.length, random)] ?? "";
    const isNew = place === undefined || random() < 0.3;
    const start = isNew
      ? { topic, cursor: "retained", account: new SubscriberAccount() }
      : { ...place, account: new SubscriberAccount(place.account) };
    void this.#read(actor, start, random() < 0.5);
  }

  async #read(application: Application, start: Place, isSlow = false): Promise<void> {
    const { topic, cursor, account } = start;
    const { address, peer } = application.sim;
    for await (const event of peer.topic(topic).subscribe({ from: cursor })) {
      const wrong = account.onEvent(event);
      if (wrong !== undefined) {
        this.#context.violate("messages", `${address} ${wrong}`, { observer: address });
      }
      const copy = new SubscriberAccount(account);
      application.place = { topic, cursor: event.cursor, account: copy };
      if (isSlow) await this.#work();
    }
  }

  #handle({ address, peer }: SimPeer): HandlerRemoval {
    return peer.handle(QUESTION, { concurrency: 2, maxWaiting: 4 }, (task) => {
      this.#order.onReceived(peer, `question-${numberOf(task)}`);
      return this.#answer(address, numberOf(task));
    });
  }

  /** Removes the process's question handler, and registers it again after a random delay. */
  async #suspendHandler(actor: Application): Promise<void> {
    if (actor.removal === undefined) return;
    actor.removal();
    actor.removal = undefined;
    await this.#work();
    if (!actor.isOver && isPresent(actor.sim)) actor.removal = this.#handle(actor.sim);
  }

  async #answer(address: string, number: number): Promise<string> {
    const draw = this.#context.random();
    const answer = this.#questions.onServed(number, address);
    if (draw < 0.1) throw new Error("it does not want to");
    if (draw < 0.3) await this.#work();
    return answer;
  }

  /** Simulates work of a random duration. */
  #work(): Promise<void> {
    const { sim, random } = this.#context;
    return new Promise((resolve) => sim.after(MOST_WORK_MS * random() ** 2, resolve));
  }

  async #ask(
    asker: Application,
    { name, share, givesUpInMs }: { name: string; share: number; givesUpInMs?: number },
  ): Promise<void> {
    const { sim, random } = this.#context;
    const { address, peer } = asker.sim;
    const members = new Set([...peer.members().keys()].filter(() => random() < share));
    this.#asked += 1;
    const number = this.#asked;
    this.#questions.onAsked(number, address, members);
    // Before every third question (a request to many members), subscribe to a topic, to check that the subscription
    // reaches those members first. Doing so for every question would add too much load in the final check, when all
    // processes ask at once.
    if (number % 3 === 0) this.#order.subscribe(peer, `question-${number}`);
    const giving = new AbortController();
    if (givesUpInMs !== undefined) sim.after(givesUpInMs, () => giving.abort());
    const replies = peer.ask(name, Buffer.from(String(number)), {
      timeoutMs: QUESTION_TIMEOUT_MS,
      signal: giving.signal,
      where: (member) => members.has(member.address),
    });
    try {
      for await (const reply of replies) this.#questions.onReply(number, reply);
      if (!giving.signal.aborted) this.#questions.onEnded(number);
    } catch (error) {
      if (!asker.isOver && !giving.signal.aborted) throw error;
    }
    // Tell the checker to expect no more replies. This matters if the asking process has exited or has cancelled the
    // question.
    this.#questions.onGivenUp(number);
  }

  async #askOwner({ sim: { peer } }: Application): Promise<void> {
    this.#asked += 1;
    const [number, key] = [String(this.#asked), keyOf(this.#asked)];
    try {
      await peer.requestOwner(key, TASK, Buffer.from(number), { timeoutMs: QUESTION_TIMEOUT_MS });
    } catch (error) {
      // Ignore a `GossipError`, which is expected if no member owns the key, or if its owner has failed or left.
      if (!(error instanceof GossipError)) throw error;
    }
  }

  /**
   * Sends a request for a key, tagged with the sender's `peer.epoch`. The epoch identifies the sender's view of key
   * ownership, and may be stale by the time that the request arrives. Sometimes the request is deliberately sent to a
   * member that is not the key's owner.
   */
  async #askByEpoch({ sim: { peer } }: Application): Promise<void> {
    this.#asked += 1;
    const [number, key, epoch] = [this.#asked, keyOf(this.#asked), peer.epoch];
    const owners = peer.owners(key, { count: 2 });
    const asked = owners[this.#context.random() < 0.7 ? 0 : 1];
    if (asked === undefined) return;
    this.#owners.onAsked(number, epoch, owners[0]?.address);
    await this.#work();
    const options = { key, epoch, timeoutMs: QUESTION_TIMEOUT_MS };
    await peer.request(asked, TASK, Buffer.from(String(number)), options).catch((error) => {
      if (!(error instanceof GossipError)) throw error;
    });
  }

  /**
   * Makes several processes report the outcome of a call to the given process, using `peer.report`. Most report
   * `failed`.
   */
  #reportCalls({ sim: { advertised } }: Application): void {
    for (const { sim: caller } of this.#present.slice(0, MOST_AT_ONCE)) {
      caller.peer.report(advertised, this.#context.random() < 0.7 ? "failed" : "ok");
    }
  }

  async #askLinks({ peer }: SimPeer): Promise<void> {
    const addresses = [...peer.members().keys()];
    const address = addresses[randomIndex(addresses.length, this.#context.random)] ?? "";
    try {
      await peer.askLinks(address, { timeoutMs: QUESTION_TIMEOUT_MS });
    } catch (error) {
      // Ignore a `GossipError`, which is expected if the asked member is dead, unreachable, or a legacy peer.
      if (!(error instanceof GossipError)) throw error;
    }
  }
}

function numberOf(task: Uint8Array): number {
  return Number(Buffer.from(task).toString());
}

function isPresent(peer: SimPeer): boolean {
  return peer.isRunning && !peer.isLeaving && !peer.hasYielded && peer.native !== undefined;
}

function undeliveredOf(
  { sim: { address }, account }: Application,
  ids: readonly string[],
): string[] {
  const untold = ids.filter((id) => !account.knows(id));
  return untold.map((id) => `${address} was not told of ${id}, the last of its publisher`);
}
