// Tests the admin service's HTTP API for clients such as curl: JSON responses, and streams as newline-delimited JSON or
// server-sent events.

import type { Admin } from "gossip/admin";
import { describe, expect, onTestFinished, test } from "vitest";
import { eventually } from "../../support/eventually.js";
import { startCluster } from "../../support/peers.js";
import { serve, startAgent } from "./clients.js";

const SERVICE = "gossip.admin.v1.AdminService";

describe("the admin service's JSON API over HTTP", () => {
  test("the admin service answers a GET of a mutating method, such as Leave, with 405", async () => {
    const { admin } = await startAgent();
    const query = new URLSearchParams({ encoding: "json", message: "{}" });
    const response = await fetch(`${admin.url}/${SERVICE}/Leave?${query}`);
    expect(response.status).toBe(405);
  });

  test.each([
    ["members", ["members", "counts"]],
    ["info", ["address", "info"]],
    ["stats", ["figures"]],
    ["stats/history", ["samples", "cursor"]],
    ["links", ["address"]],
    ["health", ["joined", "startedAt", "version", "runtime", "counts"]],
  ])(
    "the admin service answers GET /v1/%s with JSON that has the expected fields",
    async (path, keys) => {
      const { admin } = await startAgent({ name: "a" });
      const response = await fetch(`${admin.url}/v1/${path}`);
      expect(response.status).toBe(200);
      expect(response.headers.get("content-type")).toBe("application/json");
      expect(Object.keys((await response.json()) as object)).toEqual(expect.arrayContaining(keys));
    },
  );

  test("the admin service filters and limits /v1/members by its query parameters", async () => {
    const [first] = await startCluster(3);
    const admin = await serve(first);
    const named = await getJson(admin, "/v1/members?contains=peer1&statuses=live&statuses=LEFT");
    expect(named).toMatchObject({ members: [{ info: { name: "peer1" } }], counts: { live: 3 } });
    const limited = await getJson(admin, "/v1/members?limit=2");
    expect((limited as { members: unknown[] }).members).toHaveLength(2);
  });

  test.each([
    ["/v1/members?bogus=1", /is not a parameter of this path: there are statuses, contains, limit/],
    ["/v1/members?limit=many", /the query cannot be read/],
    ["/v1/members?statuses=asleep", /the query cannot be read/],
    ["/v1/info?x=1", /it takes none/],
  ])(
    "the admin service refuses GET %s with status 400 and an explanation",
    async (path, reason) => {
      const { admin } = await startAgent();
      const response = await fetch(admin.url + path);
      expect(response.status).toBe(400);
      expect(await response.json()).toMatchObject({
        code: "invalid_argument",
        message: expect.stringMatching(reason),
      });
    },
  );

  test("the admin service's /v1/health returns 503 for a peer whose seeds do not answer", async () => {
    const { admin } = await startAgent({ seeds: ["127.0.0.1:1"] });
    const response = await fetch(`${admin.url}/v1/health`);
    expect(response.status).toBe(503);
    expect(await response.json()).toMatchObject({ joined: false });
  });

  test("the admin service has no /v1/leave path, and refuses a POST to /v1/members", async () => {
    const { admin } = await startAgent();
    expect((await fetch(`${admin.url}/v1/leave`)).status).toBe(404);
    expect((await fetch(`${admin.url}/v1/members`, { method: "POST" })).status).toBe(405);
  });
});

describe("the admin service's streams over HTTP", () => {
  test("the admin service streams /v1/events as lines of JSON, and a client can resume from a cursor", async () => {
    const { peer, admin } = await startAgent({ name: "a" });
    const stream = await follow(admin, "/v1/events");
    expect(stream.contentType).toBe("application/x-ndjson");
    peer.updateInfo({ name: "b" });
    const line = await stream.until((text) => text.includes("\n"));
    const { event, cursor } = JSON.parse(line) as { event: object; cursor: string };
    expect(event).toMatchObject({ type: "EVENT_TYPE_UPDATED", member: { info: { name: "b" } } });
    peer.updateInfo({ name: "c" });
    await stream.until((text) => text.split("\n").length > 2);
    const resumed = await follow(admin, `/v1/events?cursor=${cursor}`);
    expect(JSON.parse(await resumed.until((text) => text.includes("\n")))).toMatchObject({
      event: { type: "EVENT_TYPE_UPDATED", member: { info: { name: "c" } } },
    });
  });

  test("the admin service streams member changes as server-sent events, and a client can resume with Last-Event-ID", async () => {
    const { peer, admin } = await startAgent({ name: "a" });
    const accept = { Accept: "text/event-stream" };
    const stream = await follow(admin, "/v1/members/watch", accept);
    expect(stream.contentType).toBe("text/event-stream");
    const first = await stream.until((text) => text.includes("\n\n"));
    const [, id = "", data = ""] = /^id: (.*)\ndata: (.*)\n\n$/.exec(first) ?? [];
    expect(JSON.parse(data)).toMatchObject({ snapshot: { members: [{ info: { name: "a" } }] } });
    peer.updateInfo({ name: "b" });
    const back = await follow(admin, "/v1/members/watch", { ...accept, "Last-Event-ID": id });
    const resumed = await back.until((text) => text.includes("\n\n"));
    expect(JSON.parse(resumed.split("data: ")[1] ?? "")).toMatchObject({
      changes: { members: [{ info: { name: "b" } }] },
    });
  });

  test("an open /v1/events stream ends when the admin service closes", async () => {
    const { admin } = await startAgent();
    const stream = await follow(admin, "/v1/events");
    await admin.close();
    await expect(stream.ended).resolves.toBeUndefined();
  });
});

async function getJson({ url }: Admin, path: string): Promise<unknown> {
  return (await fetch(url + path)).json();
}

/** Opens a stream, and accumulates its text as it arrives. */
async function follow({ url }: Admin, path: string, headers: Record<string, string> = {}) {
  const abort = new AbortController();
  onTestFinished(() => abort.abort());
  const response = await fetch(url + path, { headers, signal: abort.signal });
  let text = "";
  const ended = (async () => {
    const decoder = new TextDecoder();
    for await (const chunk of response.body ?? []) text += decoder.decode(chunk as Uint8Array);
  })();
  // The stream is aborted when the test ends, which rejects this promise.
  ended.catch(() => {});
  return {
    contentType: response.headers.get("content-type"),
    ended,
    until: (isEnough: (text: string) => boolean): Promise<string> =>
      eventually(() => {
        expect(isEnough(text), text).toBe(true);
        return text;
      }),
  };
}
