// A gRPC server that runs as a separate process with little memory. It answers each call with the number of the call's
// messages that it kept and the number that it dropped.

import { DEFAULT_LIMITS } from "../../../src/base/core/limits.js";
import { GrpcTransport } from "../../../src/transport/grpc/grpc-transport.js";

const transport = new GrpcTransport(DEFAULT_LIMITS);
const port = await transport.listen({
  address: "127.0.0.1:0",
  methods: ["/test.Echo/Stream"],
  handler: ({ messages, dropped }, respond) => {
    respond([Buffer.from(`kept ${messages.length}, dropped ${dropped}`)]);
  },
  maxMessages: 1_000,
  receiveTimeoutMs: 600_000,
  sendTimeoutMs: 600_000,
});
process.send?.(`127.0.0.1:${port}`);
// Exit when the parent process disconnects.
process.on("disconnect", () => void transport.close());
