// Tests how the dashboard at `/` is served: its files and headers, and that no other file on the disk is exposed.

import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { createServer, type IncomingMessage, request } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { DashboardFiles } from "../../../src/agent/admin/dashboard-files.js";
import { startAgent } from "./clients.js";

test("the dashboard page is served with its content type, no-cache, and a strict content security policy", async () => {
  const url = await servePage();
  for (const path of ["/", "/index.html"]) {
    const response = await fetch(url + path);
    expect(response.status).toBe(200);
    expect(await response.text()).toBe("<p>page</p>");
    expect(Object.fromEntries(response.headers)).toMatchObject({
      "content-type": "text/html; charset=utf-8",
      "cache-control": "no-cache",
      "content-security-policy": expect.stringMatching(/^default-src 'self';/),
    });
  }
});

test("dashboard assets with a hash in their name are served as immutable", async () => {
  const url = await servePage();
  const response = await fetch(`${url}/assets/index-abc.js`);
  expect(response.headers.get("content-type")).toBe("text/javascript; charset=utf-8");
  expect(response.headers.get("cache-control")).toBe("public, max-age=31536000, immutable");
});

test("a dashboard request with a matching If-None-Match header gets 304 and no body", async () => {
  const url = await servePage();
  const etag = (await fetch(url)).headers.get("etag") ?? "";
  const again = await fetch(url, { headers: { "If-None-Match": `"other", ${etag}` } });
  expect(again.status).toBe(304);
  expect(await again.text()).toBe("");
  const other = await fetch(url, { headers: { "If-None-Match": '"other"' } });
  expect(other.status).toBe(200);
});

test.each([
  "/../secret.txt",
  "/assets/../../secret.txt",
  "/..%2fsecret.txt",
  "/%2e%2e/secret.txt",
  "/..\\secret.txt",
  "//secret.txt",
  "/assets",
  "/assets/",
  "/index.html/",
  "/%00",
  "/%",
])("the dashboard's file server answers the path %s with 404", async (path) => {
  const url = await servePage();
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    // Use `request`, because fetch would normalize the path.
    request(url, { path, agent: false }, resolve).once("error", reject).end();
  });
  response.resume();
  expect(response.statusCode).toBe(404);
});

test("if the dashboard is not built, its URL serves a page that explains how to build it", async () => {
  const url = await serve(new DashboardFiles(join(tmpdir(), "gossip-no-such-page")));
  const response = await fetch(url);
  expect(response.headers.get("content-type")).toBe("text/html; charset=utf-8");
  expect(await response.text()).toMatch(/npm run build/);
});

test("the admin service serves the dashboard for GET /, and answers an unknown path or POST / with 404", async () => {
  const { admin } = await startAgent();
  const response = await fetch(admin.url);
  expect(response.status).toBe(200);
  expect(await response.text()).toMatch(/<title>gossip<\/title>/);
  expect((await fetch(`${admin.url}/nothing-here`)).status).toBe(404);
  expect((await fetch(admin.url, { method: "POST" })).status).toBe(404);
});

/**
 * Serves a temporary dashboard folder, and returns the server's URL. A secret file lies just outside the folder, for
 * the path traversal tests.
 */
async function servePage(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), "gossip-page-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  await mkdir(join(folder, "page", "assets"), { recursive: true });
  await writeFile(join(folder, "secret.txt"), "secret");
  await writeFile(join(folder, "page", "index.html"), "<p>page</p>");
  await writeFile(join(folder, "page", "assets", "index-abc.js"), "0;");
  return serve(new DashboardFiles(join(folder, "page")));
}

async function serve(files: DashboardFiles): Promise<string> {
  const server = createServer((incoming, response) => {
    if (!files.handle(incoming.url ?? "", incoming, response)) response.writeHead(404).end();
  });
  onTestFinished(() => {
    server.close();
    server.closeAllConnections();
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const bound = server.address();
  return `http://127.0.0.1:${typeof bound === "object" ? bound?.port : bound}`;
}
