// A gRPC server that answers exchanges with arbitrary bytes, as a hostile or broken peer might. It answers pings
// normally.

import { Server, ServerCredentials, type ServerDuplexStream } from "@grpc/grpc-js";
import { onTestFinished } from "vitest";
import { SHARE_DATA } from "./raw-client.js";

/** Handles one `ShareData` call of the legacy protocol. It may write any messages, and need not end the call. */
export type ServeExchange = (call: ServerDuplexStream<Buffer, Buffer>) => void;

/** Starts a server and returns its address. The server is closed when the test ends. */
export async function startRawServer(serve: ServeExchange): Promise<string> {
  const server = new Server();
  for (const [path, handler] of [
    [SHARE_DATA, serve],
    ["/GossipService/Ping", answerWith([Buffer.alloc(0)])],
  ] as const) {
    const method = { path, requestStream: true, responseStream: true, ...BYTES };
    server.addService({ [path]: method }, { [path]: handler });
  }
  const port = await new Promise<number>((resolve, reject) => {
    server.bindAsync("127.0.0.1:0", ServerCredentials.createInsecure(), (error, bound) => {
      if (error === null) resolve(bound);
      else reject(error);
    });
  });
  onTestFinished(() => server.forceShutdown());
  return `127.0.0.1:${port}`;
}

/** Returns an exchange handler that ignores the request and answers with `messages`. */
export function answerWith(messages: readonly Buffer[]): ServeExchange {
  return (call) => {
    call.on("data", () => {});
    call.on("error", () => {});
    for (const message of messages) call.write(message);
    call.end();
  };
}

const identity = (bytes: Buffer): Buffer => bytes;

const BYTES = {
  requestSerialize: identity,
  requestDeserialize: identity,
  responseSerialize: identity,
  responseDeserialize: identity,
};
