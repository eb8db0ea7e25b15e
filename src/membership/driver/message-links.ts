// The two interfaces between the links of membership and the mesh, which sends messages over them.

import type { Rejection } from "../../base/core/rejection.js";
import type { ReadyLink } from "../core/links/link-details.js";

/**
 * Frames of application messages may arrive at this multiple of `maxFramesPerSecond`, because sequential requests need
 * one frame each. Peers without the `requestHeaders` capability apply the ordinary frame rate to them.
 */
export const MESSAGE_FRAMES_FACTOR = 25;

/** The links, as the mesh uses them. */
export interface MessageLinks {
  isOpen(linkId: number): boolean;
  /** The bytes that are still queued on the link, because of the network or a slow reader. */
  unsentBytes(linkId: number): number;
  send(linkId: number, data: Uint8Array): void;
  /** Reports the bytes held for a link: queued messages, and incomplete incoming ones. */
  onHeld(linkId: number, bytes: number): void;
  /** Notifies membership and the mesh if the machine slept. */
  checkClock(): void;
  /**
   * Opens a link to the member, or keeps the existing link open. If `isAwaited` is set, a link that stays silent is
   * replaced.
   */
  use(address: string, isAwaited: boolean): void;
  onRejected(linkId: number | undefined, rejection: Rejection): void;
  /** Closes a link whose stream can no longer be decoded. */
  close(linkId: number, reason: string): void;
  /** Signals that the mesh has finished a step, so membership may now act on the calls made during that step. */
  onSettled(): void;
}

/** The mesh, or its proxy in a worker. Membership calls `drain` after the other methods. */
export interface MessageSide {
  onLinkReady(link: ReadyLink): void;
  onLinkOver(linkId: number): void;
  /** A chunk of the other side's message stream has arrived. */
  onData(linkId: number, data: Uint8Array): void;
  /** The link has flushed some of its queued bytes. */
  onDrained(linkId: number): void;
  onMemberDead(address: string, status: "failed" | "left"): void;
  onClockStep(stepMs: number): void;
  drain(): void;
  /** Like `drain`, for use when membership has not changed. */
  drainData(): void;
}
