// A transport for tests that need one but no network: its calls fail, and its links stay silent.

import { GossipError } from "../../src/base/core/errors.js";
import { setImmediate } from "../../src/base/platform-timers.js";
import type { Transport } from "../../src/transport/transport.js";

const NOTHING = (): void => {};

export const UNREACHABLE_TRANSPORT: Transport = {
  listen: () => Promise.reject(new GossipError("LISTEN_FAILED", "this test has no network")),
  call({ address }, onEnd) {
    const error = new GossipError("CALL_UNREACHABLE", `${address}: this test has no network`);
    setImmediate(() => onEnd({ type: "failed", error }));
  },
  openLink: () => ({ unsentBytes: 0, send: NOTHING, close: NOTHING, refuse: NOTHING }),
  probePort: (_address, _timeoutMs, onEnd) => void setImmediate(() => onEnd("refused")),
  isConnectedTo: () => false,
  connectionCount: 0,
  close: () => Promise.resolve(),
};
