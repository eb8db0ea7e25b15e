// In the application's thread: what stands for the engine in the worker. Topics and requests run here, beside their handlers.

import { setLatest } from "../../core/base/latest-entries.js";
import type { PeerInfo } from "../../core/base/record.js";
import { OWN_CAPABILITIES } from "../../core/links/hello-validation.js";
import type { Membership } from "../../core/messages/member-lookup.js";
import type { EngineApi } from "../engine/engine.js";
import type { EngineOrder } from "../engine/engine-setup.js";
import type { MessageLinks, MessagesBase, MessagesDriver } from "../messages/messages-driver.js";
import type { ApplicationEnd } from "./thread-channel.js";
import type { WorkerNotices } from "./worker-contract.js";
import type { WorkerHost } from "./worker-host.js";

/** Answers that are kept until the next change. Others choose which addresses messages ask about. */
const MOST_KEPT = 4_096;
/** What can still be read once the worker has ended. */
const FINAL = [
  "self",
  "listSize",
  "whyUnlisted",
  "agreements",
  "warnings",
  "healthScore",
  "members",
  "details",
  "linkDetails",
  "stats",
  "snapshot",
] as const;

/** The value of a property, or the result of a method. */
type Read<Member> = Member extends (...argv: never[]) => infer Result ? Result : Member;

/** Asks the worker, and keeps the answers that hold until it tells of a change. */
export class WorkerEngine implements EngineApi {
  readonly address: string;
  readonly messages: MessagesDriver;
  readonly #channel: ApplicationEnd<WorkerHost>;
  readonly #order: EngineOrder;
  readonly #answers = new Map<string, unknown>();
  /** By ready link: bytes of messages that the network has not taken. */
  readonly #unsent = new Map<number, number>();
  /** Told in order with messages, not asked for: by now the worker may know that their sender has left. */
  #neighbours: ReadonlySet<string> = new Set();
  #final: ReadonlyMap<string, unknown> | undefined;
  #finalAccounts: ReturnType<WorkerHost["accounts"]> | undefined;

  constructor(
    channel: ApplicationEnd<WorkerHost>,
    order: EngineOrder,
    newMessages: (base: Omit<MessagesBase, "isAllowed">) => MessagesDriver,
  ) {
    this.#channel = channel;
    this.#order = order;
    this.address = order.address;
    const base = channel.call("newEngine", order.address, order.options.info, order.beginning);
    this.messages = newMessages({ ...base, links: this.#links(), membership: this.#membership() });
  }

  get self() {
    return this.#kept("self");
  }

  get listSize() {
    return this.#kept("listSize");
  }

  get whyUnlisted() {
    return this.#kept("whyUnlisted");
  }

  get agreements() {
    return this.#read("agreements");
  }

  get warnings() {
    return this.#read("warnings");
  }

  get healthScore() {
    return this.#read("healthScore");
  }

  readonly members = () => this.#read("members");
  readonly details = () => this.#read("details");
  readonly linkDetails = () => this.#read("linkDetails");
  readonly snapshot = () => this.#read("snapshot");
  readonly stats: EngineApi["stats"] = (ofMessages) => this.#read("stats", ofMessages);
  readonly start = () => this.#read("start");
  readonly addSeed = (seed: string) => this.#read("addSeed", seed);
  readonly askLinks: EngineApi["askLinks"] = (...argv) => this.#read("askLinks", ...argv);
  readonly leave = () =>
    this.#channel.isClosed ? this.#order.listener.onLeaveEnded() : this.#read("leave");
  readonly checkWake = () => this.messages.checkWake();

  watchersOf(address: string) {
    if (this.#final === undefined) return this.#read("watchersOf", address);
    return this.#finalAccounts?.get(address)?.watchers ?? [];
  }

  explain(address: string) {
    if (this.#final === undefined) return this.#read("explain", address);
    return this.#finalAccounts?.get(address)?.steps ?? [];
  }

  detail(address: string) {
    if (this.#final === undefined) return this.#read("detail", address);
    return this.details().find((member) => member.address === address);
  }

  /** It is asked of all members in a row, so one call answers for all. */
  mayOwn(address: string): boolean {
    if (this.#final !== undefined) return this.detail(address)?.dialect === "native";
    const read = () => this.#channel.call("engine", "nonOwners", []) as ReadonlySet<string>;
    return !this.#keep("nonOwners", read).has(address);
  }

  capabilitiesOf(address: string): number {
    if (address === this.address) return OWN_CAPABILITIES;
    return this.#liveMembers().get(address)?.capabilities ?? 0;
  }

  #liveMembers(): ReturnType<Membership["liveMembers"]> {
    if (this.#final !== undefined) return new Map();
    const read = () => this.#channel.call("membership", "liveMembers", []);
    return this.#keep("liveMembers", read) as ReturnType<Membership["liveMembers"]>;
  }

  forget(address: string): void {
    this.#read("forget", address);
    this.#seeOwnWrite();
  }

  updateInfo(info: PeerInfo): void {
    this.#channel.call("updateInfo", info);
    this.#seeOwnWrite();
  }

  stop(): void {
    this.messages.stop();
    if (this.#channel.isClosed) return;
    this.#read("stop");
    this.keepFinal();
  }

  /** Copies what can still be read once the worker has ended. */
  keepFinal(): void {
    this.#final = new Map(FINAL.map((name) => [name, this.#channel.call("engine", name, [])]));
    this.#finalAccounts = this.#channel.call("accounts");
  }

  /** What the worker tells; `onChanged` is called where this peer may have joined, or ceased to be. */
  notices(onChanged: () => void): Omit<WorkerNotices, "log"> {
    const { listener } = this.#order;
    const { messages } = this;
    const step =
      <Argv extends unknown[]>(take: (...argv: Argv) => void) =>
      (...argv: Argv) => {
        if (this.#final !== undefined) return;
        take(...argv);
        this.#drain();
      };
    const onCoreChanged = (): void => {
      this.#dropAnswers();
      onChanged();
    };
    return {
      onCoreChanged: step((neighbours) => {
        this.#neighbours = neighbours;
        onCoreChanged();
      }),
      onMemberEvent: step((event) => {
        // The fingerprint does not cover legacy peers.
        if (event.type === "member-updated") onCoreChanged();
        listener.onMemberEvent(event);
      }),
      onSeedOutcome: step((outcome) => {
        listener.onSeedOutcome(outcome);
        onChanged();
      }),
      onLeaveEnded: listener.onLeaveEnded,
      onLinkInquiryEnded: listener.onLinkInquiryEnded,
      onLinkReady: step((link) => {
        this.#unsent.set(link.linkId, 0);
        messages.onLinkReady(link);
      }),
      onLinkOver: step((linkId) => {
        this.#unsent.delete(linkId);
        messages.onLinkOver(linkId);
      }),
      onData: step((linkId, data) => messages.onData(linkId, data)),
      onTaken: step((linkId, bytes) => {
        this.#count(linkId, -bytes);
        messages.onDrained(linkId);
      }),
      onMemberDead: step((address, status) => messages.onMemberDead(address, status)),
      onClockStep: step((stepMs) => messages.onClockStep(stepMs)),
      onLeave: step((withinMs) => {
        onChanged();
        messages.onLeave(() => this.#channel.post("onMessagesSent"), withinMs);
      }),
    };
  }

  /** The application reads its own write at once, also where the event of it has to wait for its turn. */
  #seeOwnWrite(): void {
    if (!this.#channel.catchUp()) this.#dropAnswers();
  }

  #dropAnswers(): void {
    this.#answers.clear();
    this.#order.listener.onCoreChanged();
  }

  #read<Name extends keyof EngineApi>(name: Name, ...argv: unknown[]): Read<EngineApi[Name]> {
    const value = this.#final ? this.#final.get(name) : this.#channel.call("engine", name, argv);
    return value as Read<EngineApi[Name]>;
  }

  #kept<Name extends keyof EngineApi>(name: Name): Read<EngineApi[Name]> {
    return this.#keep(name, () => this.#read(name));
  }

  #keep<Value>(key: string, read: () => Value): Value {
    if (!this.#answers.has(key)) setLatest(this.#answers, key, read(), MOST_KEPT);
    return this.#answers.get(key) as Value;
  }

  #drain(): void {
    while (this.#final === undefined) if (!this.messages.step()) return this.messages.settle();
  }

  #count(linkId: number, bytes: number): void {
    const unsent = this.#unsent.get(linkId);
    if (unsent !== undefined) this.#unsent.set(linkId, unsent + bytes);
  }

  #links(): MessageLinks {
    const post = (name: keyof MessageLinks, ...argv: unknown[]) =>
      this.#channel.post("links", name, argv);
    return {
      isOpen: (linkId) => this.#unsent.has(linkId),
      unsentBytes: (linkId) => this.#unsent.get(linkId) ?? 0,
      send: (linkId, data) => {
        this.#count(linkId, data.length);
        this.#channel.post("send", linkId, new Uint8Array(data));
      },
      onHeld: (...argv) => post("onHeld", ...argv),
      onRejected: (...argv) => post("onRejected", ...argv),
      use: (address) => post("use", address),
      close: (linkId, reason) => {
        this.#unsent.delete(linkId);
        post("close", linkId, reason);
      },
      // The worker does, at each of its steps.
      checkClock: () => {},
      drain: () => this.#drain(),
    };
  }

  #membership(): Membership {
    const ask = <Name extends keyof Membership>(name: Name, of?: string | number) =>
      this.#keep(`${name} ${of}`, () => this.#channel.call("membership", name, [of])) as Read<
        Membership[Name]
      >;
    return {
      address: this.address,
      statusOf: (address) => ask("statusOf", address),
      generation: () => ask("generation"),
      generationOf: (address) => ask("generationOf", address),
      capabilitiesOf: (address) => this.capabilitiesOf(address),
      liveMembers: () => this.#liveMembers(),
      overlay: () => ask("overlay"),
      // The threads of a process share their monotonic clock.
      wallMs: (now) => ask("wallMs", 0) + now,
      neighbours: () => this.#neighbours,
    };
  }
}
