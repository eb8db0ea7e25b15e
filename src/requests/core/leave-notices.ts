// The handshake that lets a peer leave without losing a request. A leaving peer that has had handlers announces its
// leave on its links, with a "leave notice". A member that receives the notice normally sends no new requests to that
// peer, and acknowledges the notice when all its earlier requests have been answered. The notice is itself a request
// with a reserved name.

import { NO_PAYLOAD } from "../../base/core/payload.js";
import type { ReadyLink } from "../../membership/core/links/link-details.js";
import type { ServiceContext } from "../../mesh/core/service.js";
import { drawQuestionId, emptyRequest, type QuestionId } from "./message.js";

/** The reserved name of the request with which a peer announces that it is leaving and accepts no new requests. */
export const LEAVE_NOTICE = "gossip/leaving";

interface Notice extends QuestionId {
  readonly address: string;
  isAcknowledged: boolean;
}

/** Announces to linked members that this peer is leaving, and acknowledges the same announcement from other members. */
export class LeaveNotices {
  readonly #context: ServiceContext;
  /** For each link, the request id of this peer's leave announcement, until the other side acknowledges it. */
  readonly #sent = new Map<number, number>();
  /** For each link, the leave announcement that the member at the other end has sent. */
  readonly #received = new Map<number, Notice>();

  constructor(context: ServiceContext) {
    this.#context = context;
  }

  get isAcknowledged(): boolean {
    return this.#sent.size === 0;
  }

  send({ linkId, address }: ReadyLink): void {
    const { process, random } = this.#context;
    const id = drawQuestionId(random);
    this.#sent.set(linkId, id);
    const route = [{ address, below: 0, relaysOnly: false, generation: 0 }];
    this.#context.send(linkId, emptyRequest({ process, id }, LEAVE_NOTICE, route));
  }

  /**
   * Records that a member has acknowledged this peer's leave announcement. The answer is matched by request id, because
   * it may arrive on another link to the same member.
   */
  onAnswers({ id }: QuestionId): void {
    for (const [linkId, sentId] of this.#sent) if (sentId === id) this.#sent.delete(linkId);
  }

  onNotice({ linkId, address }: ReadyLink, { process, id }: QuestionId): void {
    this.#received.set(linkId, { process, id, address, isAcknowledged: false });
  }

  /** Whether the member at the other end of a link is leaving. */
  isLeaving(linkId: number): boolean {
    return this.#received.has(linkId);
  }

  /**
   * Acknowledges a member's announcement that it is leaving. Call it when none of this peer's requests to that member
   * is in flight.
   */
  acknowledge(address: string): void {
    if (this.#received.size === 0) return;
    for (const [linkId, notice] of this.#received) {
      if (notice.address !== address || notice.isAcknowledged) continue;
      notice.isAcknowledged = true;
      const answers = [
        { address: "", outcome: { type: "answered", payload: NO_PAYLOAD } } as const,
      ];
      const { process, id } = notice;
      this.#context.send(linkId, { type: "answers", process, id, answers });
    }
  }

  onLinkOver(linkId: number): void {
    this.#sent.delete(linkId);
    this.#received.delete(linkId);
  }
}
