// Runs the shutdown at once, for a framework that handles the signals itself.

import { isCtrlC, processSignals } from "../../base/system/process-signals.js";
import { isDeployed, Shutdown } from "../../peer/shutdown.js";
import type { PeerOrPromise } from "../common/starting-peer.js";
import { ShutdownCall } from "./call.js";
import { exitWatch } from "./early-exit.js";
import type { ShutdownOptions } from "./options.js";

/**
 * Runs the steps of `shutDownOnSignal` immediately, for use in a framework's shutdown hook. It resolves when the peer
 * has stopped, and does not exit the process.
 *
 * @throws GossipError INVALID_OPTION
 */
export async function shutDown(
  peer: PeerOrPromise,
  options: Omit<ShutdownOptions, "signals"> = {},
): Promise<void> {
  const call = new ShutdownCall("shutDown", peer, options);
  // Without a signal, wait for a successor only in a deployment. Otherwise the caller may be a test that is ending.
  const awaitsSuccessor = processSignals.latest
    ? !isCtrlC(processSignals.latest)
    : !!call.peer && isDeployed(call.peer);
  const shutdown = new Shutdown(call, { awaitsSuccessor });
  exitWatch.add(call, shutdown.ended);
  await shutdown.ended;
  await call.peer?.stop();
}
