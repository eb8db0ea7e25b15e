// Runs the examples that use the module of docs/guides/any-framework.md, and the one for Bun, through a deploy, with the packed package and the real frameworks.

import { readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { packBuilt } from "../../scripts/npm.js";
import { ROOT } from "../files/packages.js";
import { TestAuthority } from "../support/certificates.js";
import { startNode } from "../support/child.js";
import { freePorts } from "../support/hosts.js";
import { read, tableRows } from "../support/markdown.js";
import { projectOf } from "./guide-driver.js";
import { npmInstall, PINNED } from "./projects.js";
import { ENVIRONMENT, PATIENCE, Replicas } from "./replicas.js";

const PACKAGES = [
  "react-router@8.5.5 @react-router/dev@8.5.5 @react-router/node@8.5.5 @react-router/serve@8.5.5",
  "react@19.3.1 react-dom@19.3.1 isbot@5.2.11 vite@8.4.6",
  "koa@3.3.1 koa-session@7.0.2",
  "astro@7.5.8 @astrojs/node@11.2.3",
  // The client requires exactly its own version of the server.
  "@trpc/server@11.37.2 @trpc/client@11.37.2 zod@4.7.3 eventsource@5.1.9",
  "bun@1.5.0",
].flatMap((line) => line.split(" "));
const USERS = 30;
const LOOPBACK = { HOST: "127.0.0.1" };

const GUIDE = "docs/guides/any-framework.md";
const EXAMPLES = ["react-router", "koa", "astro", "trpc", "bun"].map(
  (name) => `examples/frameworks/${name}`,
);
const FOLDER = projectOf([GUIDE, ...EXAMPLES], {
  "vite.config.js": `
    import { reactRouter } from "@react-router/dev/vite";
    export default { plugins: [reactRouter()] };`,
  "app/root.jsx": 'export { Outlet as default } from "react-router";',
  "app/routes.js": 'export default [{ path: "visit", file: "visit.js" }];',
  "app/visit.js": `
    import { commitSession, getSession } from "./sessions.server.js";
    const LIFETIMES = { "?hour": { maxAge: 3600 }, "?zero": { maxAge: 0 }, "?past": { expires: new Date(0) } };
    export async function loader({ request }) {
      const session = await getSession(request.headers.get("cookie"));
      session.set("visits", (session.get("visits") ?? 0) + 1);
      const cookie = await commitSession(session, LIFETIMES[new URL(request.url).search]);
      return new Response("Hello, visit " + session.get("visits"), { headers: { "set-cookie": cookie } });
    }`,
  // Replicas polls this path as a health check. It is a static file, because any route would load Astro's session driver.
  "public/unknown": "healthy",
  "src/pages/index.js": `
    export async function GET({ session }) {
      const visits = ((await session.get("visits")) ?? 0) + 1;
      session.set("visits", visits);
      return new Response("Hello, visit " + visits);
    }`,
  // In place of a load balancer, this client reconnects to the origin that it reads from standard input.
  "subscriber.mjs": `
    import { once } from "node:events";
    import { createTRPCClient, httpSubscriptionLink } from "@trpc/client";
    import { EventSource } from "eventsource";
    const nextOrigin = once(process.stdin, "data");
    let connections = 0;
    async function route(url, init) {
      const origin = connections++ === 0 ? url.origin : await nextOrigin;
      return fetch(origin + url.pathname + url.search, init);
    }
    const link = httpSubscriptionLink({ url: process.argv[2], EventSource, eventSourceOptions: { fetch: route } });
    createTRPCClient({ links: [link] }).news.subscribe(undefined, {
      onData: ({ data }) => console.log(data.text ?? data.type),
      onError: (error) => console.log(error.message),
    });`,
});

beforeAll(async () => {
  await npmInstall(FOLDER, "--ignore-scripts", PINNED, await packBuilt(ROOT, FOLDER), ...PACKAGES);
  const env = { ...ENVIRONMENT, ASTRO_TELEMETRY_DISABLED: "1" };
  for (const tool of ["react-router", "astro"]) {
    const argv = [`node_modules/.bin/${tool}`, "build"];
    const build = await startNode(argv, { cwd: FOLDER, env }).ended;
    expect(build.code, build.stdout + build.stderr).toBe(0);
  }
});
afterAll(() => rmSync(FOLDER, { recursive: true, maxRetries: 5 }));

/** Returns replicas that run the guide's command for `file`. */
async function replicasOf(file: string): Promise<Replicas> {
  const [, command] = tableRows(read(GUIDE), "framework").find(
    ([, text]) => text.startsWith("node ") && text.includes(file),
  );
  return await Replicas.of(FOLDER, ...command.split(" ").slice(1));
}

/**
 * Starts both old replicas, and returns the variables for the new replicas. They do not join the watcher, because it
 * would inherit the keys of a last holder, and so hide a loss.
 */
async function startOld(replicas: Replicas, security: object = {}): Promise<object> {
  const [port] = await freePorts(1);
  const seed = `127.0.0.1:${port}`;
  const variables = { ...security, ...LOOPBACK, GOSSIP_SEEDS: seed };
  await replicas.start(0, { ...variables, GOSSIP_LISTEN: seed });
  await replicas.start(1, variables);
  return variables;
}

/** Starts a session, and returns its cookies. */
async function logIn(replicas: Replicas, index: number, path: string): Promise<string> {
  const response = await replicas.fetch(index, path);
  expect(await response.text()).toBe("Hello, visit 1");
  const cookies = response.headers.getSetCookie().map((cookie) => cookie.split(";")[0]);
  return cookies.join("; ");
}

async function expectSessionsSurvive(replicas: Replicas, path: string, variables: object) {
  const cookies: string[] = [];
  for (let user = 0; user < USERS; user++) cookies.push(await logIn(replicas, user % 2, path));
  await replicas.replaceBoth(variables);
  for (const [user, cookie] of cookies.entries()) {
    const response = await replicas.fetch(2 + (user % 2), path, { headers: { cookie } });
    expect(await response.text()).toBe("Hello, visit 2");
  }
  for (const { stderr } of replicas.children) expect(stderr).not.toContain("Gossip");
}

test.each([
  ["React Router", "build/server/index.js", "/visit"],
  ["Koa", "koa.mjs", "/"],
  ["Astro", "dist/server/entry.mjs", "/"],
])("%s keeps every session through a deploy that replaces both replicas", async (_, file, path) => {
  const replicas = await replicasOf(file);
  const variables = await startOld(replicas);
  await expectSessionsSurvive(replicas, path, variables);
});

test("without --import, Astro loses its sessions in a deploy, and a warning names the cure", async () => {
  const replicas = await Replicas.of(FOLDER, "dist/server/entry.mjs");
  const variables = await startOld(replicas);
  for (let user = 0; user < USERS; user++) await logIn(replicas, user % 2, "/");
  await replicas.replaceBoth(variables);
  expect(replicas.children.map(({ stderr }) => stderr).join()).toMatch(/keys are lost.*--import/);
});

test("Bun, with certificates, keeps every session through a deploy that replaces both replicas", async () => {
  const authority = await TestAuthority.make();
  const security = {};
  for (const [name, pem] of Object.entries(await authority.issue())) {
    writeFileSync(join(FOLDER, `${name}.pem`), pem);
    security[`GOSSIP_TLS_${name.toUpperCase()}`] = `${name}.pem`;
  }
  const builds = join(FOLDER, "node_modules/@oven");
  const replicas = await Replicas.of(FOLDER, "bun.mjs");
  replicas.runtime = join(builds, readdirSync(builds)[0], "bin/bun");
  const variables = await startOld(replicas, security);
  await expectSessionsSurvive(replicas, "/", variables);
});

test("a maxAge of 0 or a past expiry ends a session without an error, and a longer maxAge keeps it", async () => {
  const replicas = await replicasOf("build/server/index.js");
  await replicas.start(0, LOOPBACK);
  for (const [lifetime, nextVisit] of Object.entries({ zero: 1, past: 1, hour: 3 })) {
    const init = { headers: { cookie: await logIn(replicas, 0, "/visit") } };
    const saved = await replicas.fetch(0, `/visit?${lifetime}`, init);
    expect(await saved.text()).toBe("Hello, visit 2");
    const next = await replicas.fetch(0, "/visit", init);
    expect(await next.text()).toBe(`Hello, visit ${nextVisit}`);
  }
});

test("a tRPC subscriber gets every message once through a deploy that replaces both replicas", async () => {
  const replicas = await replicasOf("trpc.mjs");
  const variables = await startOld(replicas);
  await using subscriber = startNode(["subscriber.mjs", replicas.urls[0]], { cwd: FOLDER });
  await subscriber.lines.next();
  const posted: string[] = [];
  const postAt = async (...indexes: number[]): Promise<void> => {
    for (const index of indexes) {
      const text = `message ${posted.length}`;
      const headers = { "content-type": "application/json" };
      const init = { method: "POST", headers, body: JSON.stringify(text) };
      expect((await replicas.fetch(index, "/post", init)).status).toBe(200);
      posted.push(text);
    }
  };
  await postAt(0, 1, 0, 1);
  await replicas.replaceBoth(variables);
  // The subscriber is disconnected now, so it gets these messages only by resuming from its cursor.
  await postAt(2, 3, 2, 3);
  subscriber.write(replicas.urls[2]);
  const events = () => subscriber.stdout.trim().split("\n").sort();
  await expect.poll(events, PATIENCE).toEqual([...posted, "start", "start"]);
});
