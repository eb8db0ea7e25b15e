// Checks that connections that send garbage leak no HTTP/2 session. Node keeps a session in memory until it is
// destroyed.

import { connect as connectHttp2 } from "node:http2";
import { queryObjects } from "node:v8";
import { expect, test } from "vitest";
import { DEFAULT_LIMITS } from "../../../src/base/core/limits.js";
import { GrpcTransport } from "../../../src/transport/grpc/grpc-transport.js";
import { eventually } from "../../support/eventually.js";
import { closedAtEnd, echo, listenWith } from "./calling.js";
import { RawCaller } from "./raw-caller.js";

const CALLERS = 20;

/** Returns a function that counts the client and server sessions that remain in memory after garbage collection. */
async function sessionCounter(address: string): Promise<() => number> {
  const session = connectHttp2(`http://${address}`);
  await new Promise((resolve) => session.once("connect", resolve).once("close", resolve));
  const Http2Session = Object.getPrototypeOf(session.constructor);
  session.destroy();
  return () => queryObjects(Http2Session, { format: "count" });
}

test("callers that send garbage and disconnect do not leak HTTP/2 sessions at the gRPC server", {
  tags: "slow",
}, async () => {
  const address = await listenWith(closedAtEnd(new GrpcTransport(DEFAULT_LIMITS)), echo);
  const count = await sessionCounter(address);
  const before = count();
  for (let index = 0; index < CALLERS; index += 1) {
    const caller = await RawCaller.connect(address);
    await new Promise((resolve) => caller.socket.write(Buffer.alloc(200, 1), resolve));
    caller.socket.destroy();
  }
  await eventually(() => expect(count()).toBeLessThan(before + CALLERS / 2));
});
