// Asks for pages on bare sockets, because an HTTP client would take much of the replicas' CPU time.

import { connect } from "node:net";

/** The times of the pages that ended within `forMs` after the lead-in. Rejects if a page fails. */
export async function load(
  ports: readonly number[],
  nextRequest: () => string,
  inFlight: number,
  forMs: number,
  leadInMs = 0,
): Promise<number[]> {
  const timesMs: number[] = [];
  const startMs = performance.now() + leadInMs;
  const lane = async (): Promise<void> => {
    const connections = ports.map(open);
    for (;;) {
      const request = nextRequest();
      const askedMs = performance.now();
      await connections[Math.floor(Math.random() * ports.length)]?.ask(request);
      const nowMs = performance.now();
      if (nowMs >= startMs + forMs) break;
      if (nowMs >= startMs) timesMs.push(nowMs - askedMs);
    }
    for (const connection of connections) connection.close();
  };
  await Promise.all(Array.from({ length: inFlight }, lane));
  return timesMs;
}

function open(port: number): { ask(request: string): Promise<void>; close(): void } {
  const buffer = Buffer.alloc(4_096);
  let waiting: { resolve(): void; reject(error: Error): void } | undefined;
  let text = "";
  const callback = (length: number): boolean => {
    text += buffer.toString("latin1", 0, length);
    // express-session holds the last byte back until its store has answered.
    if (!text.endsWith("</html>\n")) return true;
    if (text.startsWith("HTTP/1.1 200")) waiting?.resolve();
    else waiting?.reject(new Error(`a page failed:\n${text}`));
    text = "";
    return true;
  };
  const socket = connect({ host: "127.0.0.1", port, noDelay: true, onread: { buffer, callback } });
  socket.on("end", () => socket.destroy(new Error("a replica closed its connection")));
  return {
    ask: (request) =>
      new Promise((resolve, reject) => {
        waiting = { resolve, reject };
        socket.write(request, "latin1");
      }),
    close: () => socket.destroy(),
  };
}
