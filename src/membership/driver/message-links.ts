// The two interfaces between the membership layer, which owns the links, and the mesh, which is the layer that sends
// application messages over those links.

import type { Rejection } from "../../base/core/rejection.js";
import type { Breakage, ReadyLink } from "../core/links/link-details.js";

/**
 * Frames that carry application messages have their own rate limit: this factor times `maxFramesPerSecond`. That limit
 * is higher than for other frames, because sequential requests need one frame each.
 */
export const MESSAGE_FRAMES_FACTOR = 25;

/** The operations on membership's links that are available to the mesh, the layer that carries application messages. */
export interface MessageLinks {
  isOpen(linkId: number): boolean;
  /** The bytes that are still queued on the link, because of the network or a slow reader. */
  unsentBytes(linkId: number): number;
  send(linkId: number, data: Uint8Array): void;
  /**
   * Reports how many bytes the message layer buffers for a link: queued outgoing messages, and incomplete incoming
   * messages.
   */
  onHeld(linkId: number, bytes: number): void;
  /**
   * Checks whether the wall clock has jumped, as after the machine slept, and if so notifies membership and the message
   * layer.
   */
  checkClock(): void;
  /**
   * Opens a link to the member, or keeps the existing link open. Set `isAwaited` if an answer is expected: a link that
   * stays silent is then replaced.
   */
  use(address: string, isAwaited: boolean): void;
  onRejected(linkId: number | undefined, rejection: Rejection): void;
  /** Closes a link whose stream can no longer be decoded. */
  close(linkId: number, reason: string): void;
  /**
   * Signals that the message layer (the mesh) has finished handling an input. Membership may now execute the effects
   * that it deferred while the mesh was calling into it.
   */
  onSettled(): void;
}

/**
 * The interface through which membership notifies the layer that carries application messages (the mesh). When
 * membership runs in a worker thread, a proxy implements it. Membership calls `drain` after it has executed its pending
 * effects.
 */
export interface MessageSide {
  onLinkReady(link: ReadyLink): void;
  onLinkOver(linkId: number, breakage?: Breakage): void;
  /** A chunk of the other side's message stream has arrived. */
  onData(linkId: number, data: Uint8Array): void;
  /** The link has flushed some of its queued bytes. */
  onDrained(linkId: number): void;
  onMemberDead(address: string, status: "failed" | "left"): void;
  onClockStep(stepMs: number): void;
  drain(): void;
  /**
   * Like `drain`, for use when only message data has arrived and membership has not changed. The processing may be
   * deferred, so that several frames are handled together.
   */
  drainData(): void;
}
