// Tracks pending requests for another member's links.

import { GossipError } from "../../base/core/errors.js";
import { optionText } from "../../base/input/wrong-input.js";
import type { LinkDetail } from "../../membership/core/links/link-details.js";
import type { LinkInquiryEnded } from "../../membership/core/links/node-io.js";
import type { MemberDetail } from "../../membership/core/table/member.js";
import type { EngineApi } from "../engine/engine.js";
import type { MemberList } from "./member-list.js";

/** How long another member may take to report its links. */
const ASK_LINKS_TIMEOUT_MS = 5_000;
const MAX_ASK_LINKS_TIMEOUT_MS = 600_000;

/** Options of {@link Peer.askLinks}. */
export interface AskLinksOptions {
  /**
   * How long the member's answer may take, in milliseconds, including the time that the request is queued behind other
   * `askLinks` calls. Default 5,000; 1 to 600,000.
   */
  readonly timeoutMs?: number | undefined;
}

interface LinkAsker {
  readonly address: string;
  readonly timeoutMs: number;
  resolve(links: readonly LinkDetail[]): void;
  reject(error: GossipError): void;
}

/**
 * Tracks the pending `askLinks` calls, which ask another member for a list of its links, and settles their promises.
 */
export class LinkInquiryWaiters {
  readonly #engine: Pick<EngineApi, "askLinks" | "linkDetails">;
  readonly #members: MemberList;
  readonly #askers = new Map<number, LinkAsker>();
  #lastId = 0;

  constructor(engine: Pick<EngineApi, "askLinks" | "linkDetails">, members: MemberList) {
    this.#engine = engine;
    this.#members = members;
  }

  /** Resolves with the links that the member reports. */
  async ask(address: string, options: AskLinksOptions): Promise<readonly LinkDetail[]> {
    const timeoutMs = checkAskTimeout(options);
    const member = this.#members.known(address);
    if (member.isSelf) return this.#engine.linkDetails();
    checkHasLinks(member);
    return await new Promise((resolve, reject) => {
      this.#lastId += 1;
      this.#askers.set(this.#lastId, { address, timeoutMs, resolve, reject });
      this.#engine.askLinks(this.#lastId, address, timeoutMs);
    });
  }

  onEnded(end: LinkInquiryEnded): void {
    const asker = this.#askers.get(end.id);
    this.#askers.delete(end.id);
    if (asker === undefined) return;
    if (end.type === "links-told") return asker.resolve(end.links);
    const { address, timeoutMs } = asker;
    if (end.isTimeout) {
      const message = `${address} did not report its links within ${timeoutMs} ms: ask again`;
      return asker.reject(new GossipError("CALL_TIMEOUT", message));
    }
    const message = `${address} cannot be asked for its links (${end.reason}): check that it is still a member, and try again`;
    asker.reject(new GossipError("CALL_UNREACHABLE", message));
  }

  /** Rejects all pending `askLinks` calls with STOPPED. */
  stop(): void {
    if (this.#askers.size === 0) return;
    const error = new GossipError("STOPPED", "the peer stopped before the answer arrived");
    for (const asker of this.#askers.values()) asker.reject(error);
    this.#askers.clear();
  }
}

/** Validates the timeout, and fills in the default. */
export function checkAskTimeout({ timeoutMs = ASK_LINKS_TIMEOUT_MS }: AskLinksOptions): number {
  if (timeoutMs >= 1 && timeoutMs <= MAX_ASK_LINKS_TIMEOUT_MS) return timeoutMs;
  const message = `timeoutMs is ${optionText(timeoutMs)}: give a number of milliseconds from 1 to ${MAX_ASK_LINKS_TIMEOUT_MS}`;
  throw new GossipError("INVALID_OPTION", message);
}

/** Throws if the member cannot be asked for its links, because it is dead or is a legacy peer. */
function checkHasLinks({ address, status, dialect }: MemberDetail): void {
  if (status !== "live") {
    const message = `${address} has ${status}: only a live member can be asked for its links`;
    throw new GossipError("CALL_UNREACHABLE", message);
  }
  if (dialect === "native") return;
  const message = `${address} speaks the legacy protocol, which has no links: ask another member`;
  throw new GossipError("CALL_UNSUPPORTED", message);
}
