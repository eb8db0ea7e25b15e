// Types that a program derives from the shutdown functions of 0.7.0.

import type { Peer } from "gossip";
import { type ShutdownOptions, shutDown, shutDownOnSignal } from "gossip/http";

export function optionsOf(options: Parameters<typeof shutDownOnSignal>[1] = {}): ShutdownOptions {
  return options;
}

export const stop: typeof shutDown = (peer, options) => shutDown(peer, options);

export const stopOnSignal: typeof shutDownOnSignal = (peer, options) =>
  shutDownOnSignal(peer, options);

type Starting = Parameters<typeof shutDown>[0];

export const annotated: typeof shutDown = (peer: Starting, options?: ShutdownOptions) =>
  shutDown(peer, options);

export const annotatedOnSignal: typeof shutDownOnSignal = (
  peer: Starting,
  options?: ShutdownOptions,
) => shutDownOnSignal(peer, options);

export const closeOnly: typeof shutDown = async (_peer, options) => {
  for (const server of options?.servers ?? []) server.close(() => {});
};

export function withOwnServer(peer: Peer): void {
  shutDownOnSignal(peer, { servers: [{ close: (onClosed) => onClosed() }] });
}
