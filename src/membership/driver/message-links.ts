// The two interfaces between the links of membership and the mesh, which sends messages over them.

import type { Rejection } from "../../base/core/rejection.js";
import type { ReadyLink } from "../core/links/link-details.js";

/**
 * Frames of messages may come this many times as often as `maxFramesPerSecond`, because sequential requests need
 * a frame each. Peers without the capability `requestHeaders` allow no more than for other frames.
 */
export const MESSAGE_FRAMES_FACTOR = 25;

/** The links, as the mesh uses them. */
export interface MessageLinks {
  isOpen(linkId: number): boolean;
  /** Bytes that wait for the network, or for a slow reader. */
  unsentBytes(linkId: number): number;
  send(linkId: number, data: Uint8Array): void;
  /** Reports the bytes held for a link: queued messages, and incomplete incoming ones. */
  onHeld(linkId: number, bytes: number): void;
  /** Notifies membership and the mesh if the machine slept. */
  checkClock(): void;
  /** Opens a link to the member, or keeps it open. With `isAwaited`, a link that stays silent is replaced. */
  use(address: string, isAwaited: boolean): void;
  onRejected(linkId: number | undefined, rejection: Rejection): void;
  /** Closes a link whose stream can no longer be decoded. */
  close(linkId: number, reason: string): void;
  /** The mesh has ended a step, so membership may act on the calls above. */
  onSettled(): void;
}

/** The mesh, or its proxy in a worker. Membership calls `drain` after the other methods. */
export interface MessageSide {
  onLinkReady(link: ReadyLink): void;
  onLinkOver(linkId: number): void;
  /** A piece of the other side's message stream has arrived. */
  onData(linkId: number, data: Uint8Array): void;
  /** The link has taken some of what was sent. */
  onDrained(linkId: number): void;
  onMemberDead(address: string, status: "failed" | "left"): void;
  onClockStep(stepMs: number): void;
  drain(): void;
  /** The same when membership has not changed. */
  drainData(): void;
}
