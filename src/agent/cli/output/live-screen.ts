// A terminal area that is redrawn in place, and the keys that quit it. The terminal is restored when the screen is
// closed.

import { processSignals, STOP_SIGNALS } from "gossip/internal/peer.js";
import { createLogUpdate } from "log-update";
import type { Size } from "./top-frame.js";

/** The keys that quit the screen: q and Ctrl-C. In raw mode, Ctrl-C arrives as a key and not as a signal. */
const QUIT_KEYS: ReadonlySet<string> = new Set(["q", "Q", "\u0003"]);

/** A terminal area that is redrawn in place. */
export interface LiveScreen {
  readonly size: Size;
  draw(text: string): void;
  /** Aborts when the user quits. */
  readonly quit: AbortSignal;
  /** Keeps the last frame on screen, and restores the terminal. */
  close(): void;
}

/** Takes over the terminal. Standard output must be a TTY. */
export function openScreen(): LiveScreen {
  const { stdin, stdout } = process;
  const quitter = new AbortController();
  const draw = createLogUpdate(stdout);
  const quit = (): void => quitter.abort();
  const onKey = (key: Buffer): void => {
    if (QUIT_KEYS.has(key.toString())) quit();
  };
  const readsKeys = stdin.isTTY;
  if (readsKeys) stdin.setRawMode(true).on("data", onKey);
  const stopListening = processSignals.listen(STOP_SIGNALS, quit);
  return {
    get size() {
      return { columns: stdout.columns, rows: stdout.rows };
    },
    draw,
    quit: quitter.signal,
    close() {
      draw.done();
      stopListening();
      if (!readsKeys) return;
      stdin.off("data", onKey).setRawMode(false);
      stdin.pause();
    },
  };
}
