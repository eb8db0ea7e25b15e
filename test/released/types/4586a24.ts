// Types that a program derives from the shutdown functions of 0.7.0.

import { type ShutdownOptions, shutDown, shutDownOnSignal } from "gossip/http";

export function optionsOf(options: Parameters<typeof shutDownOnSignal>[1] = {}): ShutdownOptions {
  return options;
}

export const stop: typeof shutDown = (peer, options) => shutDown(peer, options);

export const stopOnSignal: typeof shutDownOnSignal = (peer, options) =>
  shutDownOnSignal(peer, options);
