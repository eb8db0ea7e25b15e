// Connects the legacy core to the network. It makes the core's outgoing calls, and passes incoming calls to the core.

import type { Limits } from "../base/core/limits.js";
import { RejectionCounter } from "../base/core/rejection.js";
import type { Logger } from "../base/logger.js";
import { History } from "../membership/core/table/history.js";
import type { MemberEvent } from "../membership/core/table/member.js";
import type { EngineListener } from "../membership/driver/driver.js";
import { Driver } from "../membership/driver/driver.js";
import type { Environment } from "../transport/host/environment.js";
import type {
  CallOutcome,
  CallRequest,
  IncomingCall,
  Respond,
  Transport,
} from "../transport/transport.js";
import type { LegacyCore } from "./core/legacy-core.js";
import type { Effect, Input } from "./core/legacy-io.js";
import { EMPTY_MESSAGE, PING_METHOD, SHARE_DATA_METHOD } from "./legacy-dialect.js";
import type { LegacyRecordCache } from "./legacy-record-cache.js";

/** What the legacy protocol needs from its peer. */
export interface LegacySetup {
  readonly options: { readonly limits: Limits; readonly logger: Logger };
  readonly environment: Environment;
  readonly codec: LegacyRecordCache;
  readonly listener: EngineListener;
}

export class LegacyDriver extends Driver<Input, Effect> {
  /** The recent history of each legacy member, for `explain`. */
  readonly history = new History();
  readonly #transport: Pick<Transport, "call">;
  readonly core: LegacyCore;
  readonly #codec: LegacyRecordCache;
  readonly #limits: Limits;
  readonly #responds = new Map<number, Respond>();
  #lastRequestId = 0;

  constructor(
    core: LegacyCore,
    { options, environment, codec, listener }: LegacySetup,
    transport: Pick<Transport, "call"> = environment.transport,
  ) {
    super(core, { environment, listener, logger: options.logger });
    this.core = core;
    this.#transport = transport;
    this.#codec = codec;
    this.#limits = options.limits;
  }

  onCall(call: IncomingCall, respond: Respond): void {
    if (this.isStopped) return;
    if (call.method === PING_METHOD) {
      this.checkWake();
      respond([EMPTY_MESSAGE]);
      return;
    }
    const records = this.#decode(call.messages, call.dropped, "an exchange that another began");
    this.#lastRequestId += 1;
    const requestId = this.#lastRequestId;
    this.#responds.set(requestId, respond);
    this.log.debug("received other data", { records: records.length });
    this.handle({ type: "exchange-request", requestId, records });
  }

  override stop(): void {
    super.stop();
    this.#responds.clear();
  }

  protected onClockStep(stepMs: number): void {
    if (stepMs > 0) this.core.onAway(stepMs);
  }

  protected carryOut(effect: Effect): void {
    switch (effect.type) {
      case "call-exchange":
        this.#callExchange(effect);
        break;
      case "call-ping":
        this.#callPing(effect);
        break;
      case "answer":
        this.#answer(effect);
        break;
      case "tried":
        this.listener.onTried?.(effect.address, effect.failure);
        break;
      default:
        if (effect.type === "event") this.#addStep(effect.event);
        this.carryOutShared(effect);
    }
  }

  #addStep(event: MemberEvent): void {
    const { address: by } = event.member;
    if (event.type === "member-failed") {
      this.history.add(by, { type: "declared-failed", reason: event.reason }, this.now());
    } else if (event.type === "member-joined" || event.type === "member-left") {
      const status = event.type === "member-left" ? "left" : "live";
      this.history.add(by, { type: "changed", status, incarnation: 0, by }, this.now());
    }
  }

  #callExchange(effect: Extract<Effect, { type: "call-exchange" }>): void {
    const { address: to, callId, records, timeoutMs } = effect;
    this.log.debug(`chose ${to} to send info`, { to, purpose: effect.purpose.type });
    const messages = this.#codec.encode(records);
    this.#call({ address: to, method: SHARE_DATA_METHOD, messages, timeoutMs }, (outcome) => {
      if (outcome.type === "failed") return this.#onCallFailed(callId, outcome);
      const received = this.#decode(outcome.messages, outcome.dropped, `the answer of ${to}`);
      this.log.debug("received other data", { from: to, records: received.length });
      const complete = received.length === outcome.messages.length && outcome.dropped === 0;
      this.handle({ type: "exchange-answer", callId, records: received, complete });
    });
    this.log.debug("sent self data", { to, records: records.length });
  }

  #callPing(effect: Extract<Effect, { type: "call-ping" }>): void {
    const { address, callId, timeoutMs } = effect;
    const messages = [EMPTY_MESSAGE];
    this.#call({ address, method: PING_METHOD, messages, timeoutMs }, (outcome) => {
      if (outcome.type === "failed") this.#onCallFailed(callId, outcome);
      else this.handle({ type: "pong", callId });
    });
  }

  #call(request: Omit<CallRequest, "maxMessages">, onEnd: (outcome: CallOutcome) => void): void {
    const bounded = { ...request, maxMessages: this.#limits.maxRecordsPerCall };
    this.#transport.call(bounded, (outcome) => {
      if (!this.isStopped) onEnd(outcome);
    });
  }

  #onCallFailed(callId: number, outcome: Extract<CallOutcome, { type: "failed" }>): void {
    const { error: cause } = outcome;
    const timedOut = cause.code === "CALL_TIMEOUT";
    this.handle({ type: "call-failed", callId, timedOut, reason: cause.message, cause });
  }

  #answer(effect: Extract<Effect, { type: "answer" }>): void {
    const respond = this.#responds.get(effect.requestId);
    this.#responds.delete(effect.requestId);
    respond?.(this.#codec.encode(effect.records));
    this.log.debug("sent self data", { records: effect.records.length });
  }

  #decode(messages: readonly Uint8Array[], dropped: number, source: string) {
    const rejections = new RejectionCounter();
    const records = this.#codec.decode(messages, rejections);
    if (dropped > 0) rejections.add("too-many-records", source, dropped);
    for (const rejection of rejections.take()) this.onRejected(rejection, source);
    return records;
  }
}
