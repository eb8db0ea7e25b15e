// Checks that the adapters reject invalid option values instead of ignoring them.

import { invalidator } from "gossip/events";
import { registerGossipResolver } from "gossip/grpc";
import { shutDownOnSignal } from "gossip/http";
import { createAdapter } from "gossip/socket.io";
import { gossipDispatcher } from "gossip/undici";
import { expect, test } from "vitest";
import { startPeer } from "../../support/peers.js";

test.each(
  [
    [registerGossipResolver, { scheme: "a:" }, "scheme is invalid"],
    [shutDownOnSignal, { servers: {} }, "servers is invalid"],
    [shutDownOnSignal, { signals: ["TERM"] }, "signals is invalid"],
    [shutDownOnSignal, { noticeMs: "1s" }, "noticeMs is invalid"],
    [createAdapter, { requestsTimeoutMs: -1 }, "requestsTimeoutMs is invalid"],
    [gossipDispatcher, {}, "port is invalid"],
    [gossipDispatcher, { port: 80, origin: "api" }, "origin is invalid"],
    [gossipDispatcher, { port: 80, origin: "http://api/v1" }, "origin is invalid"],
    [(peer, cache) => invalidator(peer, "a", cache), {}, "cache is invalid"],
  ].map(([adapter, options, message]) => ({ adapter, options, message })),
)(
  "an adapter rejects the options $options with INVALID_OPTION and the message: $message",
  async ({ adapter, options, message }) => {
    const peer = await startPeer();
    expect(() => adapter(peer, options)).toThrow(
      expect.objectContaining({
        code: "INVALID_OPTION",
        message: expect.stringContaining(message),
      }),
    );
  },
);
