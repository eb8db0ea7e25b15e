// Runs the programs for Express, Fastify, Nest and Next.js with the packed package and the real frameworks.

import { appendFileSync, cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { packBuilt } from "../../scripts/npm.js";
import { ROOT, TSC } from "../files/packages.js";
import { startNode } from "../support/child.js";
import { projectOf } from "./guide-driver.js";
import { node, npmInstall, PINNED } from "./projects.js";
import { ENVIRONMENT, PATIENCE, Replicas } from "./replicas.js";

/** The lowest supported version of Next.js. Set the environment variable `NEXT` to test another version. */
const LOWEST_NEXT = process.env["NEXT"] ?? "15.5.0";
const NEWEST_NEXT = "16.5.3";
const REACT = ["react@19.3.1", "react-dom@19.3.1"];
const HOSTS = [
  "express@5.3.0 express-session@1.19.0 express-rate-limit@8.7.6",
  "fastify@5.12.10 @fastify/cookie@11.1.6 @fastify/session@11.2.2 @fastify/rate-limit@11.3.1",
  "@nestjs/common@12.9.0 @nestjs/core@12.9.0 @nestjs/platform-express@12.9.0 @nestjs/throttler@6.8.0",
  "reflect-metadata@0.2.2 rxjs@7.8.2 @types/node@26.6.13 @types/express-session@1.19.0",
  "@prometheus-io/client@0.16.1 prom-client@15.1.3",
  `next@${NEWEST_NEXT} ${REACT.join(" ")} better-auth@1.7.33`,
].flatMap((line) => line.split(" "));
const FOLDER = projectOf([
  ...["sessions", "fastify", "better-auth"].map((name) => `docs/guides/${name}.md`),
  ...["express", "nest", "nextjs"].map((name) => `examples/frameworks/${name}`),
]);
const LOWEST_FOLDER = mkdtempSync(join(tmpdir(), "gossip-lowest-next-"));
const NEXT = "node_modules/next/dist/bin/next";
/**
 * Environment variables that disable `fetch`, because Next.js would otherwise query the npm registry for newer
 * versions.
 */
const OFFLINE = { NODE_OPTIONS: `--require ${join(FOLDER, "offline.cjs")}` };

beforeAll(async () => {
  cpSync(`${ROOT}test/packed/frameworks`, FOLDER, { recursive: true });
  writeFileSync(
    join(FOLDER, "offline.cjs"),
    'globalThis.fetch = () => Promise.reject(new Error("offline"));',
  );
  writeFileSync(join(FOLDER, "package.json"), "{}");
  cpSync(FOLDER, LOWEST_FOLDER, { recursive: true });
  const common = ["--ignore-scripts", PINNED, await packBuilt(ROOT, FOLDER)];
  await Promise.all([
    npmInstall(FOLDER, ...common, ...HOSTS),
    npmInstall(LOWEST_FOLDER, ...common, `next@${LOWEST_NEXT}`, ...REACT),
  ]);
  const flags =
    "--module nodenext --target esnext --types node --strict --skipLibCheck --experimentalDecorators";
  await node(FOLDER, TSC, ...flags.split(" "), "nest.ts", "metrics.mts");
});
afterAll(() => {
  for (const folder of [FOLDER, LOWEST_FOLDER]) rmSync(folder, { recursive: true, maxRetries: 5 });
});

function cookieOf({ headers }: Response): string | undefined {
  return headers.get("set-cookie")?.split(";")[0];
}

async function mainOf(replicas: Replicas, index: number, path: string): Promise<string> {
  const response = await replicas.fetch(index, path);
  expect(response.status, replicas.children[index].stderr).toBe(200);
  const text = await response.text();
  return /<main[^>]*>(.*?)<\/main>/.exec(text)?.[1] ?? text;
}

test.each(["express.mjs", "express.cjs", "fastify.mjs", "nest.js"])(
  "%s keeps its sessions and rate limit counters through a restart and a kill of the replicas that run this example program",
  async (file) => {
    const replicas = await Replicas.of(FOLDER, file);
    await replicas.startBoth();
    const users = Array.from({ length: 10 }, () => ({ cookie: "", visits: 0 }));
    let remaining = Infinity;
    const visit = async (index: number): Promise<void> => {
      for (const user of users) {
        const response = await replicas.fetch(index, "/", { headers: { cookie: user.cookie } });
        user.cookie = cookieOf(response) ?? user.cookie;
        user.visits += 1;
        expect(await response.text()).toBe(`${user.visits}`);
        const left = Number(response.headers.get("x-ratelimit-remaining"));
        expect(left).toBeLessThan(remaining);
        remaining = left;
      }
    };
    await visit(0);
    await replicas.restartAndKill(visit);
  },
);

test.each([
  [
    "fastify.mjs",
    'app.get("/events", (_, reply) => void stream(reply.hijack().raw)).addHook("onClose", async () => closed());',
  ],
  [
    "nest.js",
    'app.use("/events", (_, response) => stream(response)); app.get(AppModule).onApplicationShutdown = closed;',
  ],
])("%s runs its framework's close hooks although an event stream is open", async (file, routes) => {
  const helpers = `
    const stream = (response) => response.writeHead(200, { "content-type": "text/event-stream" }).write(":");
    const closed = () => console.log("closed");`;
  const program = readFileSync(join(FOLDER, file), "utf8");
  writeFileSync(
    join(FOLDER, `events-${file}`),
    program.replace("await app.listen", `${helpers} ${routes} $&`),
  );
  const replicas = await Replicas.of(FOLDER, `events-${file}`);
  await replicas.start(0, { GOSSIP_GRACE_PERIOD: "10s" });
  const events = await replicas.fetch(0, "/events", { headers: { accept: "text/event-stream" } });
  replicas.children[0].kill("SIGTERM");
  await events.text().catch(() => {});
  expect(await replicas.children[0].ended).toMatchObject({
    signal: "SIGTERM",
    stdout: expect.stringContaining("closed"),
    stderr: expect.not.stringContaining("has cut"),
  });
});

test("the registries of prom-client and @prometheus-io/client serve the same series of a peer", async () => {
  const texts = JSON.parse(await node(FOLDER, "metrics.mjs"));
  const [older, newer] = texts.map((text) => text.match(/^gossip_\S+/gm));
  expect(newer).toContain('gossip_members{status="live"}');
  expect(newer).toEqual(older);
});

test("better-auth keeps its sessions and rate limits through a restart and a kill, and accepts a one-time token only once", async () => {
  const replicas = await Replicas.of(FOLDER, "auth.mjs");
  await replicas.startBoth();
  let cookie = "";
  const call = (index: number, path: string, body?: object): Promise<Response> =>
    replicas.fetch(index, `/api/auth/${path}`, {
      headers: {
        cookie,
        origin: replicas.urls[index],
        "content-type": "application/json",
        "x-forwarded-for": "192.0.2.1",
      },
      ...(body && { method: "POST", body: JSON.stringify(body) }),
    });
  const user = { name: "user", email: "user@example.com" };
  cookie = cookieOf(await call(0, "sign-up/email", { ...user, password: "a long password" }));
  const token = await (await call(1, "one-time-token/generate")).json();
  const uses = await Promise.all(
    [0, 1, 0, 1].map((index) => call(index, "one-time-token/verify", token)),
  );
  expect(uses.map(({ status }) => status).sort()).toEqual([200, 400, 400, 400]);
  expect((await call(0, "ok")).status).toBe(200);
  await replicas.restartAndKill(async (index) => {
    expect(await (await call(index, "get-session")).json()).toMatchObject({ user });
    expect((await call(index, "ok")).status).toBe(429);
  });
  await call(1, "sign-out", {});
  expect(await (await call(1, "get-session")).json()).toBeNull();
});

test.each([
  [LOWEST_NEXT, LOWEST_FOLDER],
  [NEWEST_NEXT, FOLDER],
])(
  "Next.js %s builds without a peer being started, shares its cache between replicas, and finishes running requests at shutdown",
  async (_, folder) => {
    const replicas = await Replicas.of(folder, NEXT, "start", "--hostname=127.0.0.1");
    // GOSSIP_LISTEN names an address that is already in use, so the build would fail if it started a peer.
    const env = { ...ENVIRONMENT, ...OFFLINE, GOSSIP_LISTEN: replicas.watcher.address };
    const build = await startNode([NEXT, "build"], { cwd: folder, env }).ended;
    expect(build.code, build.stdout + build.stderr).toBe(0);
    expect(build.stdout + build.stderr).not.toMatch(/Gossip|node_modules\/gossip/);
    await replicas.startBoth();
    const holders = () =>
      replicas.watcher.storeStats().find(({ name }) => name === "visits")?.holders;
    await expect.poll(holders, PATIENCE).toHaveLength(2);
    const read = (index: number, path: string) => mainOf(replicas, index, path);
    const pages = new Map<string, string>();
    const agreeOnNew = async (path: string): Promise<void> => {
      const old = pages.get(path);
      await expect.poll(() => read(1, path), PATIENCE).not.toBe(old);
      const versions = async () =>
        new Set([await read(0, path), await read(1, path), await read(0, path)]).size;
      await expect.poll(versions, PATIENCE).toBe(1);
      pages.set(path, await read(0, path));
    };
    const items = ["/items/tea", "/items/milk", "/items/large"];
    for (const path of ["/built", ...items, "/data", "/edge", "/posts/built", "/posts/new"])
      await agreeOnNew(path);
    expect(pages.get("/built")).toContain("phase-production-build");
    for (const [query, path] of [
      ["path=/built", "/built"],
      ["path=/items/tea", "/items/tea"],
      ["tag=tea", "/items/tea"],
      ["tag=data", "/data"],
      ["path=/data", "/data"],
      ["tag=data", "/data"],
      ["tag=edge", "/edge"],
      ["tag=milk&profile=max", "/items/milk"],
    ]) {
      await read(0, `/revalidate?${query}`);
      await agreeOnNew(path);
    }
    await read(0, "/api/revalidate?path=/posts/built");
    await agreeOnNew("/posts/built");
    // Stop checking this page, because a second background render may still replace it.
    pages.delete("/items/milk");

    let visits = 0;
    const check = async (index: number): Promise<void> => {
      visits += 1;
      expect(await read(index, "/visits")).toBe(`${visits}`);
      for (const [path, text] of pages) expect(await read(index, path), path).toBe(text);
    };
    await check(1);
    expect(await read(0, "/slow")).toBe("2");
    await replicas.children[0].ended;
    visits += 2;
    await replicas.start(0);
    await check(0);
    await replicas.restartAndKill(check);
    expect(await read(1, "/auth")).toBe("1");
  },
);

test("a hot reload of Next.js keeps the peer running, and starts no second peer", async () => {
  const replicas = await Replicas.of(FOLDER, NEXT, "dev", "--hostname=127.0.0.1");
  await replicas.start(0, { NODE_ENV: "development", ...OFFLINE });
  // Unlike SIGKILL, SIGTERM also stops the child process that runs the server.
  onTestFinished(async () => {
    replicas.children[0].kill("SIGTERM");
    await replicas.children[0].ended;
  });
  await mainOf(replicas, 0, "/items/tea");
  expect(await mainOf(replicas, 0, "/visits")).toBe("1");
  appendFileSync(join(FOLDER, "gossip.mjs"), "export const edition = 2;");
  appendFileSync(join(FOLDER, "app/visits/route.js"), "export const POST = GET;");
  const post = async () => (await replicas.fetch(0, "/visits", { method: "POST" })).text();
  await expect.poll(post, PATIENCE).toBe("2");
  expect(replicas.watcher.members().size).toBe(2);
});
