// Types that a program derives from the shutdown functions of 0.7.0.

import type { Peer } from "gossip";
import { type PeerOrPromise, type ShutdownOptions, shutDown, shutDownOnSignal } from "gossip/http";

export function optionsOf(options: Parameters<typeof shutDownOnSignal>[1] = {}): ShutdownOptions {
  return options;
}

export const stop: typeof shutDown = (peer, options) => shutDown(peer, options);

export const stopOnSignal: typeof shutDownOnSignal = (peer, options) =>
  shutDownOnSignal(peer, options);

export const annotated: typeof shutDown = (peer: PeerOrPromise, options?: ShutdownOptions) =>
  shutDown(peer, options);

export const annotatedOnSignal: typeof shutDownOnSignal = (
  peer: PeerOrPromise,
  options?: ShutdownOptions,
) => shutDownOnSignal(peer, options);

export const closeOnly: typeof shutDown = async (_peer, options) => {
  for (const server of options?.servers ?? []) server.close(() => {});
};

export function withOwnServer(peer: Peer): void {
  shutDownOnSignal(peer, { servers: [{ close: (onClosed) => onClosed() }] });
}
