// A local socket as a sign that a process runs: the system closes it however the process ends.

import { connect, createServer, type Server } from "node:net";
import { thrownCode } from "../../base/core/thrown.js";

/** On Windows a local socket is a named pipe, and can only be here. */
export const PIPE_FOLDER = "\\\\.\\pipe\\";

export interface HeldSocket {
  release(): Promise<void>;
}

/** The state of a socket's path. It is unknown if the holder is too busy, or this process may not connect. */
export type Finding = "held" | "stale" | "none" | "unknown";

/** Listens at a path; undefined if it is in use. */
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
      // A failed accept must not end the process.
      server.on("error", () => {});
      server.unref();
      resolve({ release: () => released(server) });
    });
  });
}

/** Removes the socket too. */
function released(server: Server): Promise<void> {
  return new Promise((resolve) => server.close(() => resolve()));
}

/** Tries to connect. */
export function answerOf(path: string): Promise<Finding> {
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
