import { syncBuiltinESMExports } from "node:module";
import tty from "node:tty";
import { expect, onTestFinished, test, vi } from "vitest";
import { startPeer } from "../../../test/support/peers.js";
import { processSignals } from "../../base/system/process-signals.js";
import { shutDown } from "./shut-down.js";

test.each([
  ["SIGTERM", true],
  ["SIGINT", false],
  [undefined, false],
])(
  "in a terminal, after the signal %s, shutDown lets a last holder wait for a successor: %s",
  async (signal, waits) => {
    const peer = await startPeer();
    const earlierSignal = processSignals.latest;
    const isatty = vi.spyOn(tty, "isatty").mockReturnValue(true);
    onTestFinished(() => {
      processSignals.latest = earlierSignal;
      isatty.mockRestore();
      syncBuiltinESMExports();
    });
    syncBuiltinESMExports();
    processSignals.latest = signal;
    const mayWait = [];
    vi.spyOn(peer.runtime, "awaitSuccessor").mockImplementation(async ({ aborted }) => {
      mayWait.push(!aborted);
      return 0;
    });
    await shutDown(peer, { noticeMs: 0, servers: [] });
    expect(mayWait).toEqual([waits]);
  },
);
