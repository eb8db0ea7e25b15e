// A progress bar on standard error. It shows nothing if standard error is not a terminal.

import { Presets, SingleBar } from "cli-progress";

/** Shows the progress of a long task. */
export interface Progress {
  update(done: number, total?: number): void;
  /** Prints to standard output without garbling the bar. */
  print(text: string): void;
  stop(): void;
}

/** Starts a progress bar with this label. Without a total it only counts. */
export function startProgress(label: string, { hasTotal = true } = {}): Progress {
  if (!process.stderr.isTTY) {
    return { update: () => {}, print: (text) => console.log(text), stop: () => {} };
  }
  const format = `${label} ${hasTotal ? "{bar} {value}/{total}" : "{value}"}, {duration_formatted}`;
  // Choose options that leave the terminal's modes, such as line wrapping, unchanged. A changed mode would not be
  // restored after Ctrl-C.
  const bar = new SingleBar(
    { format, stream: process.stderr, clearOnComplete: true, linewrap: true },
    Presets.shades_grey,
  );
  bar.start(1, 0);
  return {
    update(done, total = done + 1) {
      bar.setTotal(total);
      bar.update(done);
    },
    print(text) {
      process.stderr.clearLine(0);
      process.stderr.cursorTo(0);
      console.log(text);
    },
    stop: () => bar.stop(),
  };
}
