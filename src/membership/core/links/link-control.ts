// Opens, uses and closes a peer's links. Other modules decide what to send on them.

import { OWN_CAPABILITIES } from "../../../base/core/capabilities.js";
import { parseAddress } from "../../../base/core/members/address.js";
import { HELLO_GRACE_MS } from "../../../base/core/timing/native-timing.js";
import { VERSION } from "../../../gen/version.js";
import type { MemberRecord } from "../table/member-record.js";
import type { TableChange } from "../table/membership-table.js";
import { isOneOff } from "../table/one-off.js";
import { wholeRecord } from "../table/own-member.js";
import { Congestion } from "./congestion.js";
import type { DialEnded, LinkEnded } from "./facts.js";
import type { Frame, Hello } from "./frames.js";
import { PROTOCOL_VERSION } from "./hello-validation.js";
import { LinkBackoff } from "./link-backoff.js";
import { lifetimeOf } from "./link-lifetime.js";
import { HUNG_PROBES, isHung, type LinkPurpose, type LinkState } from "./link-table.js";
import type { FactHandlers, FrameHandlers, Module, ModuleContext } from "./module.js";
import type { LinkEndType } from "./node-io.js";
import { RequestRates } from "./request-rates.js";

/** The reason sent when this peer refuses or closes a link because another process is using this peer's address. */
export const YIELDED_REASON = "another process uses this peer's address, so this peer stays silent";

export type LinkControlContext = ModuleContext<
  "identity" | "table" | "links" | "wallClock" | "former" | "seedSchedule" | "peerStatistics"
>;

/**
 * A request frame that is queued because its link is unresponsive. It is sent when a frame next arrives on that link.
 */
interface DeferredRequest {
  readonly frame: Frame;
  readonly untilMs: number;
}

/** Opens and closes links. */
export class LinkControl implements Module {
  readonly backoff: LinkBackoff;
  readonly congestion: Congestion;
  readonly #context: LinkControlContext;
  readonly #requestRates: RequestRates;
  readonly #deferredRequests = new Map<LinkState, DeferredRequest[]>();

  readonly frames: FrameHandlers = {
    goodbye: (link, { reason }) => {
      this.#remove(link, "goodbye", reason);
      this.#context.outbox.emit({ type: "close-link", linkId: link.id });
    },
    messages: (link, { data }, now) => {
      link.usedAtMs = now;
      if (data.length === 0) link.isForMessages = true;
      else this.#context.outbox.emit({ type: "messages", linkId: link.id, data });
    },
    "silent-original": (_, frame) => this.#context.outbox.emit(frame),
  };

  readonly facts: FactHandlers = {
    period: (_, now) => {
      this.congestion.prune(now);
      this.#closeIdle(now);
    },
    heard: ({ link }, now) => {
      if (this.#deferredRequests.size === 0) return;
      for (const { frame } of this.#takeDeferredRequests(link, now)) this.send(link, frame);
    },
    stalled: ({ durationMs }, now) => this.congestion.onStall(durationMs, now),
    "member-changed": ({ change }) => this.#onMemberChanged(change),
  };

  constructor(context: LinkControlContext) {
    this.#context = context;
    this.backoff = new LinkBackoff(context.limits.maxLinks, context.random);
    this.congestion = new Congestion(context);
    this.#requestRates = new RequestRates(context.limits.maxRequestsPerSecond);
  }

  /** Opens a link. With `wantsExchange`, it also starts an anti-entropy exchange of member records over the link. */
  open(address: string, purpose: LinkPurpose, wantsExchange: boolean, now: number): LinkState {
    const { links, counters, timing, outbox } = this.#context;
    const link = links.addOutbound(address, now);
    link.isMerging = this.#mergesBy(purpose, address);
    link.purpose = purpose;
    counters.linksOpened += 1;
    const isSeed = purpose.type === "seed";
    const timeoutMs = isSeed ? timing.seedTimeoutMs : timing.linkTimeoutMs;
    const foundBy = isSeed ? parseAddress(purpose.seed)?.host : undefined;
    // A dial with the purpose `other` or `dial` keeps waiting for a late hello after its timeout. Dials with any other
    // purpose get no grace period, because a caller is waiting for the outcome.
    const graceMs =
      purpose.type === "other" || purpose.type === "dial" ? HELLO_GRACE_MS : undefined;
    this.congestion.onDial(link);
    outbox.emit({
      type: "open-link",
      linkId: link.id,
      address,
      timeoutMs,
      graceMs,
      foundBy,
      isSeed,
    });
    this.send(link, this.hello(link, now));
    if (wantsExchange) outbox.report({ type: "exchange", link, address });
    return link;
  }

  /**
   * Whether a link opened for this purpose may merge two clusters. That is allowed for:
   *
   * - a link to a seed;
   * - a link to an address that a legacy peer reported, because legacy peers have no concept of clusters;
   * - a link to a former member, but only if this peer started from a snapshot without cluster ids;
   * - any link, while this peer has no cluster id, if it started from such a snapshot.
   *
   * A one-off peer that has joined a cluster never merges through an address in its table, even if it is a seed.
   */
  #mergesBy(purpose: LinkPurpose, address: string): boolean {
    const { identity, former, table, seedSchedule } = this.#context;
    if (isOneOff(table.own) && !table.isAlone && table.get(address) !== undefined) return false;
    if (purpose.type === "seed" || seedSchedule.leadsTo(address)) return true;
    if (purpose.type === "dialect" && !purpose.isRemembered) return true;
    // Allow the merge after a restart from a snapshot that has no cluster ids. Parts of one cluster that restart
    // separately then generate different ids, and must still be able to merge.
    if (identity.isSnapshotWithoutIds && former.has(address)) return true;
    return identity.clusterIds.isEmpty && identity.isSnapshotWithoutIds;
  }

  hello({ isMerging }: LinkState, now: number): Hello {
    const { address, identity, table, wallClock } = this.#context;
    return {
      type: "hello",
      cluster: identity.cluster,
      address,
      generation: table.own.generation,
      minVersion: PROTOCOL_VERSION,
      maxVersion: PROTOCOL_VERSION,
      originals: identity.legacyPeers(),
      clock: Math.floor(wallClock.wallMs(now)),
      process: identity.process,
      // A one-off peer sends no cluster ids to a seed, because the seed would adopt them and so merge two clusters.
      clusterIds: isMerging && isOneOff(table.own) ? [] : identity.clusterIds.all,
      isMerging,
      capabilities: OWN_CAPABILITIES,
      release: VERSION,
    };
  }

  /**
   * Sends our hello again on every link on which we have already sent it. Called when the hello's content has changed.
   */
  resendHello(now: number): void {
    for (const link of this.#context.links.values()) {
      if (link.isReady || link.isOutbound) this.send(link, this.hello(link, now));
    }
  }

  /**
   * Returns the link to a member, and opens one if none exists or the existing link hangs. A suspected member is
   * dialled despite its backoff.
   */
  linkTo(address: string, now: number): LinkState | undefined {
    const { links, table } = this.#context;
    const held = links.to(address);
    if (held !== undefined && !isHung(held)) return held;
    const isResting = now < this.backoff.untilMs(address);
    if (isResting && table.get(address)?.isSuspected !== true) return held;
    return this.openOther(address, now) ?? held;
  }

  /**
   * Like `linkTo`, but if the member has no link yet, dials without waiting for the congestion throttle, which could
   * delay a failover. Used for sending messages, and for confirming that a member's port is closed.
   */
  urgentLinkTo(address: string, now: number): LinkState | undefined {
    const link = this.linkTo(address, now);
    if (link !== undefined || this.#context.links.isFull) return link;
    if (now < this.backoff.untilMs(address)) return undefined;
    return this.open(address, { type: "other" }, false, now);
  }

  /**
   * Opens a second link to a member if the current link has been silent since a probe. A link that still receives
   * frames may only be saturated, and replacing it would abort its transfers, so that takes `isForced`.
   */
  openSecondLink(address: string, now: number, isForced = false): LinkState | undefined {
    const { links } = this.#context;
    const held = links.to(address);
    if (held?.isReady !== true || links.isOpening(address)) return undefined;
    return isForced || held.missed > 0 ? this.openOther(address, now) : undefined;
  }

  /** Opens a new link, unless the link limit is reached or dials are being throttled. */
  openOther(address: string, now: number): LinkState | undefined {
    if (this.#context.links.isFull || now < this.congestion.dialAtMs(address, now))
      return undefined;
    return this.open(address, { type: "other" }, false, now);
  }

  /**
   * Marks a link as carrying application messages, so that it stays open even if they are infrequent. A no-op for a
   * link to a neighbour.
   */
  keepForMessages(link: LinkState): void {
    if (link.isForMessages || this.#context.table.neighbours().has(link.address ?? "")) return;
    link.isForMessages = true;
    this.askToKeep(link);
  }

  /**
   * Asks the other end to keep the link open too, by sending an empty chunk of the message stream.
   */
  askToKeep(link: LinkState): void {
    if (link.isForMessages && link.capabilities !== undefined)
      this.send(link, { type: "messages", data: new Uint8Array() });
  }

  send(link: Pick<LinkState, "id">, frame: Frame): void {
    this.#context.outbox.emit({ type: "send", linkId: link.id, frame });
  }

  /**
   * Sends a request frame. If the link is unresponsive, the frame is queued until something arrives on the link, and is
   * dropped after `timeoutMs`. This spares a member that resumes after a pause from answering a backlog of expired
   * requests.
   */
  ask(link: LinkState, frame: Frame, timeoutMs: number, now: number): void {
    const isSilent = link.missed > 0 || (!link.isReady && now > link.openedAtMs);
    if (!isSilent) return this.send(link, frame);
    const question = { frame, untilMs: now + timeoutMs };
    this.#deferredRequests.set(link, [...this.#takeDeferredRequests(link, now), question]);
  }

  #takeDeferredRequests(link: LinkState, now: number): DeferredRequest[] {
    const held = this.#deferredRequests.get(link) ?? [];
    this.#deferredRequests.delete(link);
    return held.filter(({ untilMs }) => now < untilMs);
  }

  /**
   * Sends a single member record to the peer at the other end of the link. The record describes either another member,
   * or that peer itself, so that the peer can refute it.
   */
  sendRecord(link: LinkState, record: MemberRecord, unconfirmed = false): void {
    this.send(link, { type: "rumors", records: [wholeRecord(record)], first: false, unconfirmed });
  }

  /**
   * Reports that a dial has achieved what it was made for, such as contacting a seed. The link stays open for other
   * uses.
   */
  serve(link: LinkState, isSelf = false): void {
    this.#endDial(link, isSelf ? "self" : "served", "");
  }

  close(link: LinkState, reason: string): void {
    this.send(link, { type: "goodbye", reason });
    this.#context.outbox.emit({ type: "close-link", linkId: link.id });
    this.#remove(link, "goodbye", reason);
  }

  refuse(link: LinkState, reason: string): void {
    if (link.isOutbound) return this.close(link, reason);
    this.#context.outbox.emit({ type: "refuse-link", linkId: link.id, reason });
    this.#remove(link, "rejected", reason);
  }

  /**
   * Closes the established links to the member at `address` if all of them hang, that is, have missed several probes in
   * a row.
   */
  closeHung(address: string): void {
    const ready = this.#context.links.readyBefore(address, Number.POSITIVE_INFINITY);
    if (ready.every(isHung)) for (const link of ready) this.close(link, "nothing comes over it");
  }

  /**
   * Closes the links to earlier process instances at this address. A machine that vanishes does not close its links.
   * An overdue dial from before this instance's start is closed too, because it would hold up new dials for a minute.
   */
  closeBefore(address: string, generation: number): void {
    const { links, wallClock } = this.#context;
    const isStaleDial = (link: LinkState): boolean =>
      !link.isReady && isHung(link) && wallClock.wallMs(link.openedAtMs) < generation;
    const dials = links.allTo(address).filter(isStaleDial);
    for (const link of [...links.readyBefore(address, generation), ...dials])
      this.close(link, "its process has ended");
  }

  onAccepted(linkId: number, now: number): void {
    const { links, limits, state, outbox } = this.#context;
    if (state.hasYielded || links.isFull) {
      const full = `this peer has ${limits.maxLinks} links already (limits.maxLinks): try another`;
      outbox.emit({
        type: "refuse-link",
        linkId,
        reason: state.hasYielded ? YIELDED_REASON : full,
      });
    } else links.addInbound(linkId, now);
  }

  /** Whether a frame may be handled. A request above the link's rate limit is dropped. */
  admits(link: LinkState, { type }: Frame, now: number): boolean {
    if (type === "hello") return true;
    if (!link.isReady) {
      this.refuse(link, "the first frame must be a hello");
      return false;
    }
    const isPass = type === "symbols-request" || type === "records-request";
    const asksForWork = type === "indirect-probe" || type === "probe" || type === "silent-original";
    if (!isPass && !asksForWork) return true;
    const records = isPass ? this.#context.table.fingerprint.count : 0;
    if (this.#requestRates.take(link.id, records, now)) return true;
    this.#context.rejections.add("frame-too-often", link.address ?? "");
    return false;
  }

  /**
   * Handles a dial whose hello has not arrived within the timeout. The link stays open, but the dial counts as failed,
   * so that it does not occupy one of the `maxDials` slots.
   */
  onOverdue(linkId: number, now: number): void {
    const link = this.#context.links.get(linkId);
    if (link?.address === undefined || link.isReady) return;
    link.missed = Math.max(link.missed, HUNG_PROBES);
    this.congestion.onOverdue(link);
    this.backoff.onFailed(link.address, now);
    this.#endDial(link, "failed", "no hello came in time");
  }

  /** Handles the transport's report that a link has ended. */
  onEnded(linkId: number, end: LinkEndType, reason: string, now: number): void {
    const { links, former, state, outbox } = this.#context;
    const link = links.get(linkId);
    if (link === undefined) return;
    this.#remove(link, end, reason);
    const { address } = link;
    if (address === undefined || state.isLeaving) return;
    if (!link.isReady) this.backoff.onFailed(address, now);
    const isReplaced = end === "unserved";
    if (isReplaced) {
      // The program at this address does not speak the native protocol. From here on, the legacy protocol is
      // responsible for finding this member.
      former.delete(address);
      outbox.emit({ type: "dialect", address, dialect: "seed" });
    }
    // Do not count hung links as evidence that the member is alive, because they may lead to an earlier process
    // instance.
    const isLinked = links.allTo(address).some((other) => !isHung(other));
    if (isLinked || end === "timed-out" || end === "refused") return;
    outbox.report({
      type: "peer-lost",
      address,
      reason,
      cause: isReplaced ? "replaced" : "broken",
    });
  }

  #remove(link: LinkState, end: LinkEnded["end"], reason: string): void {
    const { links, outbox } = this.#context;
    links.delete(link.id);
    this.#requestRates.delete(link.id);
    this.#deferredRequests.delete(link);
    this.congestion.onDialEnded(link);
    const isBroken = end === "broken" || end === "closed";
    const breakage = link.missed === 0 ? "sudden" : "late";
    if (link.isReady)
      outbox.emit({ type: "link-over", linkId: link.id, ...(isBroken && { breakage }) });
    const isLast = links.to(link.address ?? "") === undefined;
    outbox.report({ type: "link-ended", link, end, reason, isLast });
    this.#endDial(link, end === "unserved" ? "legacy" : "failed", reason);
  }

  #endDial(link: LinkState, outcome: DialEnded["outcome"], reason: string): void {
    const { address, purpose } = link;
    link.purpose = undefined;
    if (address === undefined || purpose === undefined || purpose.type === "other") return;
    this.#context.outbox.report({ type: "dial-ended", address, purpose, outcome, reason });
  }

  #closeIdle(now: number): void {
    const { links, table, timing } = this.#context;
    const context = { links, neighbours: table.neighbours(), pingPeriodMs: timing.pingPeriodMs };
    // Keep the links to slow members open, because their answers may still arrive.
    for (const address of this.congestion.slowMembers) {
      const link = links.to(address);
      if (link !== undefined) link.usedAtMs = now;
    }
    for (const link of links.values()) {
      const lifetime = lifetimeOf(link, context, now);
      if (lifetime.type === "close") this.close(link, lifetime.reason);
      else if (lifetime.type === "refuse") this.refuse(link, lifetime.reason);
    }
  }

  /**
   * When a member is removed from the member list, sends it the record of its removal. Then closes each link to it that
   * we opened or that has missed a probe. Closing discards the links' backlog, which could otherwise delay new frames
   * and deliver stale failure declarations if the member returns.
   *
   * A member that leaves gracefully closes its own links. A dial in progress is kept: a paused member must process that
   * dial anyway, and can rejoin over the resulting link.
   */
  #onMemberChanged({ address, after, wasListed, isListed }: TableChange): void {
    if (after === undefined || !wasListed || isListed || after.status === "left") return;
    const { links, table } = this.#context;
    const link = links.to(address);
    if (link?.isReady) this.sendRecord(link, after, table.get(address)?.isDoubted);
    for (const each of links.allTo(address)) {
      if (each.isReady && (each.isOutbound || each.missed > 0)) this.close(each, after.status);
    }
  }
}
