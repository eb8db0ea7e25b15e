import { once } from "node:events";
import { connect, createSecureContext } from "node:tls";
import { expect, onTestFinished, test, vi } from "vitest";
import { TestAuthority } from "../../support/certificates.js";
import { RespClient } from "../../support/redis/resp-client.js";
import { startRedisServers } from "../../support/redis/servers.js";

async function start(sparesLocalClients = false) {
  const authority = await TestAuthority.make();
  const contextOf = async (name) => createSecureContext(await authority.issue({ name }));
  const reread = vi.fn(() => contextOf("renewed"));
  const tls = { context: await contextOf("first"), reread, sparesLocalClients };
  const servers = await startRedisServers(1, { tls });
  const [host, port] = servers.addresses[0].split(":");
  const connectSecurely = async () => {
    const socket = connect({ host, port: Number(port), ca: authority.keys.cert });
    onTestFinished(() => void socket.destroy());
    await once(socket, "secureConnect");
    return new RespClient(socket);
  };
  return { ...servers, reread, connectSecurely };
}

test("a port with a certificate serves clients with TLS, and tells others to use rediss://", async () => {
  const { client, connectSecurely } = await start();
  expect(await client.call("SET", "a", "plain")).toMatch(/^-ERR .*rediss:/);
  await client.closed;
  const [secure, value] = [await connectSecurely(), "x".repeat(300_000)];
  const replies = await secure.pipeline(["EXISTS a", ["SET", "a", value], "GET a", "QUIT"]);
  expect(replies).toEqual([":0", "+OK", `$${value}`, "+OK"]);
  await secure.closed;
});

test("the program of gossip run needs no TLS", async () => {
  expect(await (await start(true)).client.call("PING")).toBe("+PONG");
});

test("a renewed certificate is served without a restart, and an unreadable one is not", async () => {
  const { peers, reread, connectSecurely } = await start();
  const { environment } = peers[0];
  const now = environment.now.bind(environment);
  const nameAfter = async (ms) => {
    const spy = vi.spyOn(environment, "now").mockImplementation(() => now() + ms);
    const { socket } = await connectSecurely().finally(() => spy.mockRestore());
    return socket.getPeerCertificate().subject.CN;
  };
  reread.mockRejectedValueOnce(new Error("half written"));
  const names = [await nameAfter(0), await nameAfter(11_000), await nameAfter(22_000)];
  expect(names).toEqual(["first", "first", "renewed"]);
});
