// Starts nats-server, redis-server or valkey-server on a free port of loopback.

import { once } from "node:events";
import { existsSync } from "node:fs";
import { type AddressInfo, connect, createServer } from "node:net";
import { setTimeout } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { type Child, start } from "../../test/support/child.js";
import { newFolder } from "../support/folder.js";

const HOST = "127.0.0.1";
/** Where `.ci/install` puts Valkey. */
const INSTALLED = fileURLToPath(new URL("../../.cache/valkey/bin/valkey-server", import.meta.url));
const VALKEY = existsSync(INSTALLED) ? INSTALLED : "valkey-server";

/** Undefined for a system that needs no server. */
export async function startBroker(
  system: string,
): Promise<{ server: Child; address: string } | undefined> {
  if (!["nats", "redis", "valkey"].includes(system)) return undefined;
  const port = await freePort();
  const server =
    system === "nats"
      ? start("nats-server", ["--addr", HOST, "--port", `${port}`])
      : start(system === "valkey" ? VALKEY : "redis-server", [
          "--bind",
          HOST,
          "--port",
          `${port}`,
          "--save",
          "",
          "--dir",
          newFolder(),
        ]);
  while (!(await isListening(port))) {
    if (server.hasEnded)
      throw new Error(`${system}-server did not start. Install it.\n${server.stderr}`);
    await setTimeout(20);
  }
  return { server, address: `${HOST}:${port}` };
}

export async function freePort(): Promise<number> {
  const server = createServer().listen(0, HOST);
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  await once(server.close(), "close");
  return port;
}

function isListening(port: number): Promise<boolean> {
  const socket = connect(port, HOST);
  return once(socket, "connect")
    .then(
      () => true,
      () => false,
    )
    .finally(() => socket.destroy());
}
