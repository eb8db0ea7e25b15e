// The handshake that lets a peer leave without losing a request. The leaving peer sends a notice on every link. A
// member that receives it sends no new requests to that peer, and acknowledges when all its earlier requests have been
// answered. The notice is a request with a reserved name, so an older release acknowledges it immediately, with
// "no-handler".

import { NO_PAYLOAD } from "../../base/core/payload.js";
import type { ReadyLink } from "../../membership/core/links/link-details.js";
import type { ServiceContext } from "../../mesh/core/service.js";
import { drawQuestionId, emptyRequest, type QuestionId } from "./message.js";

/** The reserved request name of a leave notice. */
export const LEAVE_NOTICE = "gossip/leaving";

interface Notice extends QuestionId {
  readonly address: string;
  isAcknowledged: boolean;
}

/** Sends this peer's leave notices, and acknowledges those of other members. */
export class LeaveNotices {
  readonly #context: ServiceContext;
  /** The ids of our unacknowledged notices, by link. */
  readonly #sent = new Map<number, number>();
  /** The leave notices received from other members, by link. */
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
   * Records the acknowledgement of a notice. It is matched by id, because it may arrive on another link to the same
   * member.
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

  /** Acknowledges a member's leave notices. Call it when none of our requests to that member is in flight. */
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
