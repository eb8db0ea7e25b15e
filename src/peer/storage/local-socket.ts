// Uses a listening local socket as proof that a process is running. The operating system closes the socket when the
// process exits, even in a crash.

import { connect, createServer, type Server } from "node:net";
import { thrownCode } from "../../base/core/thrown.js";

/** On Windows a local socket is a named pipe, whose path must start with this prefix. */
export const PIPE_FOLDER = "\\\\.\\pipe\\";

export interface HeldSocket {
  release(): Promise<void>;
}

/**
 * The result of connecting to a socket's path. It is `unknown` after an unexpected error, for example if the listener
 * is too busy, or if this process lacks permission to connect.
 */
export type SocketState = "held" | "stale" | "none" | "unknown";

/** Listens on a local socket at `path`. Resolves with undefined if the path is in use. */
export function holdSocket(path: string): Promise<HeldSocket | undefined> {
  const server = createServer((socket) => socket.destroy());
  return new Promise((resolve, reject) => {
    server.once("error", (error) => {
      if (thrownCode(error) === "EADDRINUSE") resolve(undefined);
      else reject(error);
    });
    // Without `exclusive`, node:cluster workers would all share their primary's socket.
    server.listen({ path, exclusive: true }, () => {
      server.removeAllListeners("error");
      // Ignore later server errors, so that a failure to accept a connection does not crash the process.
      server.on("error", () => {});
      server.unref();
      resolve({ release: () => released(server) });
    });
  });
}

/** Closes the server, which also removes its socket file. */
function released(server: Server): Promise<void> {
  return new Promise((resolve) => server.close(() => resolve()));
}

/** Connects to the socket to find out whether a process is listening on it. */
export function probeSocket(path: string): Promise<SocketState> {
  return new Promise((resolve) => {
    const socket = connect(path, () => {
      socket.destroy();
      resolve("held");
    });
    socket.once("error", (error) => {
      const code = thrownCode(error);
      if (code === "ENOENT") resolve("none");
      else resolve(code === "ECONNREFUSED" ? "stale" : "unknown");
    });
  });
}
