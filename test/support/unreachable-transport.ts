// A transport for tests that need one but no network: all its calls and links fail.

import { GossipError } from "../../src/base/core/errors.js";
import { setImmediate } from "../../src/base/platform-timers.js";
import type { Transport } from "../../src/transport/transport.js";

const NOTHING = (): void => {};

function errorAt(address: string): GossipError {
  return new GossipError("CALL_UNREACHABLE", `${address}: this test has no network`);
}

export const UNREACHABLE_TRANSPORT: Transport = {
  listen: () => Promise.reject(new GossipError("LISTEN_FAILED", "this test has no network")),
  call({ address }, onEnd) {
    setImmediate(() => onEnd({ type: "failed", error: errorAt(address) }));
  },
  openLink({ address }, listener) {
    setImmediate(() => listener.onEnd({ type: "broken", error: errorAt(address) }));
    return { unsentBytes: 0, send: NOTHING, close: NOTHING, refuse: NOTHING };
  },
  probePort: (_address, _timeoutMs, onEnd) => void setImmediate(() => onEnd("refused")),
  isConnectedTo: () => false,
  connectionCount: 0,
  close: () => Promise.resolve(),
};
