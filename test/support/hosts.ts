// Network fixtures that a peer can dial in place of a healthy peer: unresponsive hosts, unused ports, and a proxy whose
// connections can be cut.

import { randomInt } from "node:crypto";
import { connect, createServer, type Server, type Socket } from "node:net";
import { networkInterfaces } from "node:os";
import { expect, onTestFinished } from "vitest";
import { startNode } from "./child.js";
import { eventually } from "./eventually.js";
import { needsLinux } from "./platform.js";

/**
 * The source of a program that listens on a TCP port, but accepts no connection until it reads a byte from stdin. The
 * kernel completes two connections to fill the backlog, and drops further attempts.
 */
const FULL_HOST = `
  const net = require("node:net");
  const server = net.createServer();
  server.listen({ port: 0, host: "127.0.0.1", backlog: 1 }, () => {
    process.send(server.address().port, () => require("node:fs").readSync(0, Buffer.alloc(1)));
  });
`;

const PORTS_PER_WORKER = 1_000;
const FIRST_PORT = 12_000 + PORTS_PER_WORKER * (Number(process.env["VITEST_POOL_ID"] ?? 0) % 20);
/**
 * The offset of the last port tried within this Vitest worker's port range. It starts at random, because concurrent
 * runs of Vitest use the same ranges.
 */
let lastOffset = randomInt(PORTS_PER_WORKER);

/** A TCP port that accepts connections and never sends anything. */
export interface SilentHost {
  readonly address: string;
  close(): Promise<void>;
}

/**
 * Starts a host that accepts connections and never sends anything, as if it had vanished behind a router. It is closed
 * when the test ends, unless the test has closed it.
 */
export async function startSilentHost(address = "127.0.0.1:0"): Promise<SilentHost> {
  const listener = new TcpListener(() => {});
  const bound = await eventually(() => listener.listen(address));
  const host: SilentHost = { address: bound, close: () => listener.close() };
  onTestFinished(() => host.close());
  return host;
}

/** Returns the address of a host that answers a request with `text`, and then closes the connection. */
export function startReplyingHost(text: string): Promise<string> {
  const listener = new TcpListener((socket) => socket.once("data", () => socket.end(text)));
  onTestFinished(() => listener.close());
  return listener.listen("127.0.0.1:0");
}

/** Returns an address at which connection attempts hang, as they do for a host that has vanished. */
export async function startFullHost(): Promise<string> {
  return (await startSlowHost()).address;
}

/** Starts a listener whose TCP accept backlog is full, so that connection attempts hang until `open` is called. */
export async function startSlowHost(): Promise<{ readonly address: string; open(): void }> {
  needsLinux("a full backlog that drops connection attempts");
  const child = startNode(["-e", FULL_HOST], { stdio: ["pipe", "ignore", "inherit", "ipc"] });
  onTestFinished(() => child.stop());
  const port = await child.messages.next();
  const sockets = Array.from({ length: 16 }, () => {
    const socket = connect(Number(port), "127.0.0.1");
    socket.on("error", () => {});
    onTestFinished(() => void socket.destroy());
    return socket;
  });
  await eventually(() => expect(sockets.some((socket) => !socket.connecting)).toBe(true));
  return { address: `127.0.0.1:${port}`, open: () => child.write("\n") };
}

/**
 * Returns `count` free loopback ports. No other test of this run takes them before the caller uses them, because each
 * Vitest worker has its own port range. These ranges lie below the ephemeral ports that the system assigns.
 */
export async function freePorts(count: number): Promise<readonly number[]> {
  const ports: number[] = [];
  for (let tried = 0; ports.length < count; tried += 1) {
    if (tried === PORTS_PER_WORKER) throw new Error(`too few free ports from ${FIRST_PORT} on`);
    lastOffset = (lastOffset + 1) % PORTS_PER_WORKER;
    const listener = new TcpListener(() => {});
    const address = await listener.listen(`127.0.0.1:${FIRST_PORT + lastOffset}`).catch(() => {});
    await listener.close();
    if (address !== undefined) ports.push(portOf(address));
  }
  return ports;
}

/** Returns a loopback address at which nothing listens, so that connections to it are refused. */
export async function unusedAddress(): Promise<string> {
  const [port] = await freePorts(1);
  return `127.0.0.1:${port}`;
}

/** Whether this machine has the loopback address ::1. */
export function hasIpv6Loopback(): boolean {
  return Object.values(networkInterfaces()).some((addresses) =>
    addresses?.some(({ address }) => address === "::1"),
  );
}

/**
 * A loopback address other than 127.0.0.1. Prefers ::1, because macOS has no second IPv4 loopback address such as
 * 127.0.0.2.
 */
export const ANOTHER_LOOPBACK = hasIpv6Loopback() ? "::1" : "127.0.0.2";

/** The port of `host:port`. */
export function portOf(address: string): number {
  return Number(address.slice(address.lastIndexOf(":") + 1));
}

/**
 * A TCP proxy that forwards connections from its `address` to a target peer. If the peer advertises the proxy's
 * address, a test can cut off connections to the peer without stopping it.
 */
export class Road {
  readonly #listener: TcpListener;
  readonly #onward = new Set<Socket>();
  #targetPort = 0;
  #state: "open" | "cut" | "silent" = "open";
  address = "";
  /** The first byte that each connection has sent. */
  readonly firstBytes: number[] = [];

  private constructor() {
    this.#listener = new TcpListener((socket) => this.#carry(socket));
  }

  static async build(): Promise<Road> {
    const road = new Road();
    road.address = await road.#listener.listen("127.0.0.1:0");
    onTestFinished(() => road.#listener.close());
    return road;
  }

  /** Sets the address to which the proxy forwards connections. Call it before the first connection arrives. */
  leadTo(address: string): void {
    this.#targetPort = portOf(address);
  }

  /** Breaks the existing connections, and closes new connections immediately. */
  cut(): void {
    this.#state = "cut";
    this.#listener.breakConnections();
  }

  /** Keeps the existing connections and accepts new ones, but stops forwarding data. */
  fallSilent(): void {
    this.#state = "silent";
    for (const onward of this.#onward) onward.destroy();
  }

  reopen(): void {
    this.#listener.breakConnections();
    this.#state = "open";
  }

  #carry(socket: Socket): void {
    if (this.#state === "cut") socket.destroy();
    if (this.#state !== "open") return;
    const onward = connect(this.#targetPort, "127.0.0.1");
    this.#onward.add(onward);
    onward.on("error", () => {});
    onward.on("close", () => {
      this.#onward.delete(onward);
      if (this.#state !== "silent") socket.destroy();
    });
    socket.on("close", () => onward.destroy());
    socket.pipe(onward);
    socket.once("data", (bytes: Buffer) => this.firstBytes.push(bytes[0]));
    onward.on("data", (bytes: Buffer) => socket.write(bytes));
  }
}

class TcpListener {
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();

  constructor(onConnection: (socket: Socket) => void) {
    this.#server = createServer((socket) => {
      this.#sockets.add(socket);
      socket.on("close", () => this.#sockets.delete(socket));
      socket.on("error", () => {});
      onConnection(socket);
    });
  }

  listen(address: string): Promise<string> {
    const host = address.slice(0, address.lastIndexOf(":"));
    return new Promise((resolve, reject) => {
      this.#server.once("error", reject);
      this.#server.listen(portOf(address), host, () => {
        const bound = this.#server.address();
        if (typeof bound === "object" && bound !== null) resolve(`${host}:${bound.port}`);
        else reject(new Error(`no port at ${address}`));
      });
    });
  }

  breakConnections(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  close(): Promise<void> {
    this.breakConnections();
    return new Promise((resolve) => {
      this.#server.close(() => resolve());
    });
  }
}
