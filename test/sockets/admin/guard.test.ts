// Tests the admin service's request guard: the Host header must name this machine or one of the `allowedHosts`, and
// cross-origin requests from web pages are refused.

import { request } from "node:http";
import { connect as connectHttp2 } from "node:http2";
import type { Admin } from "gossip/admin";
import { expect, onTestFinished, test } from "vitest";
import { startAgent } from "./clients.js";

test.each([
  "localhost",
  "localhost:7980",
  "LOCALHOST:1",
  "localhost.",
  "agent.localhost:7980",
  "127.0.0.1:7980",
  "127.8.8.8",
  "[::1]:7980",
])("the admin service accepts the Host header %s, which names the local machine", async (host) => {
  const { admin } = await startAgent();
  expect(await statusOf(admin, { host })).toBe(200);
});

test.each([
  "gossip.example",
  "localhost.example",
  "127.0.0.1.example:7980",
  "127.0.0.1@gossip.example",
  "10.1.2.3:7980",
  "[::2]:7980",
  "a b",
])("the admin service refuses the Host header %j with 403", async (host) => {
  const { admin } = await startAgent();
  expect(await statusOf(admin, { host })).toBe(403);
});

test("the admin service accepts a Host header that is listed in allowedHosts, with any port", async () => {
  const { admin } = await startAgent({}, { allowedHosts: ["Gossip.Example", "[fd00::7]"] });
  expect(await statusOf(admin, { host: "gossip.example:8443" })).toBe(200);
  expect(await statusOf(admin, { host: "[fd00::7]:7980" })).toBe(200);
  expect(await statusOf(admin, { host: "other.example" })).toBe(403);
});

test("the admin service accepts a same-origin request, and refuses a request with another Origin", async () => {
  const { admin } = await startAgent();
  const host = admin.address;
  expect(await statusOf(admin, { host, origin: `http://${host}` })).toBe(200);
  for (const origin of [
    "http://gossip.example",
    "null",
    "http://127.0.0.1:1",
    `http://${host}.x`,
  ]) {
    expect(await statusOf(admin, { host, origin }), origin).toBe(403);
  }
});

test("the admin service refuses cross-site browser requests for an image or an iframe, but accepts cross-site navigation to a page", async () => {
  const { admin } = await startAgent();
  const host = admin.address;
  const from = (site: string, dest: string) =>
    statusOf(admin, { host, "sec-fetch-site": site, "sec-fetch-dest": dest });
  expect(await from("cross-site", "image")).toBe(403);
  expect(await from("same-site", "iframe")).toBe(403);
  expect(await from("cross-site", "document")).toBe(200);
  expect(await from("same-origin", "empty")).toBe(200);
  expect(await from("none", "document")).toBe(200);
});

test("the admin service also checks the host and the Origin of HTTP/2 requests", async () => {
  const { admin } = await startAgent();
  const session = connectHttp2(admin.url);
  onTestFinished(() => session.destroy());
  const statusBy = (headers: Record<string, string>) =>
    new Promise<number | undefined>((resolve) => {
      const stream = session.request({ ":path": "/v1/info", ...headers });
      stream.once("response", (answer) => resolve(answer[":status"]));
      stream.resume();
    });
  expect(await statusBy({})).toBe(200);
  expect(await statusBy({ ":authority": "gossip.example" })).toBe(403);
  expect(await statusBy({ origin: "http://gossip.example" })).toBe(403);
});

test("the admin service refuses a cross-origin POST to SetInfo, and the peer's info stays unchanged", async () => {
  const { peer, admin } = await startAgent({ name: "a" });
  const response = await fetch(`${admin.url}/gossip.admin.v1.AdminService/SetInfo`, {
    method: "POST",
    headers: { "Content-Type": "application/json", Origin: "http://gossip.example" },
    body: JSON.stringify({ name: "b" }),
  });
  expect(response.status).toBe(403);
  expect(peer.info.name).toBe("a");
});

/**
 * Returns the status of a GET with the given headers. Uses `request`, because fetch does not allow setting all of them.
 */
function statusOf({ url }: Admin, headers: Record<string, string>): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    request(`${url}/v1/info`, { headers, agent: false }, (response) => {
      response.resume();
      resolve(response.statusCode);
    })
      .once("error", reject)
      .end();
  });
}
