// The proxy, in the application's thread, for the membership engine that runs in the worker thread. The message layer
// (the mesh) stays in the application's thread, together with the application's handlers.

import { OWN_CAPABILITIES } from "../../base/core/capabilities.js";
import { setLatest } from "../../base/core/collections/latest-entries.js";
import type { MessageLinks, MessageSide } from "../../membership/driver/message-links.js";
import type { Membership } from "../../mesh/core/member-lookup.js";
import type { MeshBase } from "../../mesh/mesh.js";
import type { EngineApi } from "../engine/engine.js";
import type { EngineOrder } from "../engine/engine-setup.js";
import { engineProxy } from "./engine-proxy.js";
import type { ApplicationChannel } from "./thread-channel.js";
import type { WorkerNotices } from "./worker-contract.js";
import type { WorkerHost } from "./worker-host.js";

/**
 * The size limit of the cache of results from the worker thread. The cache must be bounded, because its keys include
 * addresses taken from other peers' messages.
 */
const MAX_CACHED_ANSWERS = 4_096;
/** The value of a property, or the result of a method. */
type Read<Member> = Member extends (...argv: never[]) => infer Result ? Result : Member;

/** Forwards calls to the worker, and caches some results until the worker reports a change. */
export class WorkerEngine {
  readonly api: EngineApi;
  readonly #channel: ApplicationChannel<WorkerHost>;
  readonly #messages: MessageSide;
  readonly #order: EngineOrder;
  readonly #answers = new Map<string, unknown>();
  /**
   * For each ready link, the bytes of messages that were posted to the worker thread but not yet accepted by the
   * network.
   */
  readonly #unsent = new Map<number, number>();
  /**
   * The addresses of this peer's neighbours. The worker thread sends each update of this set through the same queue as
   * the received messages, so both stay in order. Querying the worker instead could return a newer set that lacks the
   * sender of a message still in the queue.
   */
  #neighbours: ReadonlySet<string> = new Set();
  #final: ReadonlyMap<string, unknown> | undefined;

  constructor(
    channel: ApplicationChannel<WorkerHost>,
    order: EngineOrder,
    newMesh: (base: Omit<MeshBase, "isAllowed">) => MessageSide,
  ) {
    this.#channel = channel;
    this.#order = order;
    const base = channel.call("newEngine", order.address, order.options.info, order.beginning);
    const messages = newMesh({ ...base, links: this.#links(), membership: this.#membership() });
    this.#messages = messages;
    const proxy = engineProxy({
      call: (name, argv) => channel.call("engine", name, argv),
      cached: (key, read) => this.#cached(key, read),
      final: () => this.#final,
    });
    const { forget, leave, stop } = proxy;
    this.api = Object.assign(proxy, {
      address: order.address,
      // `checkWake` is a no-op in the application's thread, because the worker thread checks its own timers.
      checkWake: () => {},
      capabilitiesOf: (address) => this.#capabilitiesOf(address),
      mayOwn: (address) =>
        this.#final
          ? proxy.detail(address)?.dialect === "native"
          : this.#capabilitiesOf(address) !== 0,
      forget: (address) => {
        forget(address);
        this.#seeOwnWrite();
      },
      updateInfo: (info) => {
        // Call `WorkerHost.updateInfo` instead of calling the engine directly, because that method adds the
        // `not-serving` health metadata while the application's thread is blocked.
        channel.call("updateInfo", info);
        this.#seeOwnWrite();
      },
      leave: () => (channel.isClosed ? order.listener.onLeaveEnded() : leave()),
      stop: () => {
        if (channel.isClosed) return;
        stop();
        this.keepFinal();
      },
    } satisfies Partial<EngineApi>);
  }

  /**
   * Fetches the results of all the engine's read operations from the worker thread, so that reads still work after the
   * worker has exited.
   */
  keepFinal(): void {
    this.#final = this.#channel.call("finalAnswers");
  }

  /**
   * Returns the handlers for the worker thread's notifications. They call `onChanged` whenever this peer may have
   * joined its cluster or lost contact with it.
   */
  notices(onChanged: () => void): Omit<WorkerNotices, "log"> {
    const { listener } = this.#order;
    const messages = this.#messages;
    const step =
      <Argv extends unknown[]>(take: (...argv: Argv) => void) =>
      (...argv: Argv) => {
        if (this.#final !== undefined) return;
        take(...argv);
        messages.drain();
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
        // Invalidate the cached results here too. An update of a legacy peer does not change the hash of the member
        // list (the fingerprint), so the worker sends no `onCoreChanged` for it.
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
      onLinkOver: step((linkId, breakage) => {
        this.#unsent.delete(linkId);
        messages.onLinkOver(linkId, breakage);
      }),
      onData: step((linkId, data) => messages.onData(linkId, data)),
      onTaken: step((linkId, bytes) => {
        this.#addUnsent(linkId, -bytes);
        messages.onDrained(linkId);
      }),
      onMemberDead: step((address, status) => messages.onMemberDead(address, status)),
      onClockStep: step((stepMs) => messages.onClockStep(stepMs)),
    };
  }

  /**
   * Makes a write visible to the application's next read, by processing the notifications that the worker thread has
   * queued. If a notification is already being processed, it clears the cache of the worker's results instead.
   */
  #seeOwnWrite(): void {
    if (!this.#channel.catchUp()) this.#dropAnswers();
  }

  #dropAnswers(): void {
    this.#answers.clear();
    this.#order.listener.onCoreChanged();
  }

  #cached<Value>(key: string, read: () => Value): Value {
    if (!this.#answers.has(key)) setLatest(this.#answers, key, read(), MAX_CACHED_ANSWERS);
    return this.#answers.get(key) as Value;
  }

  #capabilitiesOf(address: string): number {
    if (address === this.#order.address) return OWN_CAPABILITIES;
    return this.#liveMembers().get(address)?.capabilities ?? 0;
  }

  #liveMembers(): ReturnType<Membership["liveMembers"]> {
    if (this.#final !== undefined) return new Map();
    const read = () => this.#channel.call("membership", "liveMembers", []);
    return this.#cached("liveMembers", read) as ReturnType<Membership["liveMembers"]>;
  }

  #addUnsent(linkId: number, bytes: number): void {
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
        this.#addUnsent(linkId, data.length);
        this.#channel.post("send", linkId, new Uint8Array(data));
      },
      onHeld: (...argv) => post("onHeld", ...argv),
      onRejected: (...argv) => post("onRejected", ...argv),
      use: (...argv) => post("use", ...argv),
      close: (linkId, reason) => {
        this.#unsent.delete(linkId);
        post("close", linkId, reason);
      },
      // `checkClock` and `onSettled` are no-ops in the application's thread. The worker thread checks the clock
      // whenever it handles an event, and applies each posted call immediately.
      checkClock: () => {},
      onSettled: () => {},
    };
  }

  #membership(): Membership {
    const ask = <Name extends keyof Membership>(name: Name, of?: string | number) =>
      this.#cached(`${name} ${of}`, () => this.#channel.call("membership", name, [of])) as Read<
        Membership[Name]
      >;
    // A leave builds the unused features, and their first update reads the clock even if the worker has died.
    const offsetMs = (clock: "wallMs" | "commonMs"): number =>
      this.#channel.isClosed && !this.#answers.has(`${clock} 0`) ? 0 : ask(clock, 0);
    return {
      address: this.#order.address,
      statusOf: (address) => ask("statusOf", address),
      generation: () => ask("generation"),
      generationOf: (address) => ask("generationOf", address),
      endedGenerationOf: (address) => ask("endedGenerationOf", address),
      capabilitiesOf: (address) => this.#capabilitiesOf(address),
      liveMembers: () => this.#liveMembers(),
      overlay: () => ask("overlay"),
      // Each clock is the monotonic clock plus an offset. All threads of a process share the monotonic clock, so only
      // the offset (the value at time 0) is fetched from the worker.
      wallMs: (now) => offsetMs("wallMs") + now,
      commonMs: (now) => offsetMs("commonMs") + now,
      neighbours: () => this.#neighbours,
    };
  }
}
