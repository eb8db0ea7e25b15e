// Runs the examples for Hono and SvelteKit with the packed package and the real frameworks.

import { appendFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { packBuilt } from "../../scripts/npm.js";
import { ROOT, TSC } from "../files/packages.js";
import { startNode } from "../support/child.js";
import { checkSaves, checkShutdown, projectOf, SLOW_REQUEST } from "./guide-driver.js";
import { node, npmInstall, PINNED } from "./projects.js";
import { ENVIRONMENT } from "./replicas.js";

const COMMON = "vite@8.4.6 node-cron@4.7.0 @types/node@26.6.13";
/** hono-rate-limiter does not accept Hono 5 as its peer dependency. */
const HONO_PACKAGES =
  "hono@4.13.29 @hono/node-server@2.2.0 @hono/vite-dev-server@0.26.1 hono-rate-limiter@0.5.4";
/** With TypeScript 7, svelte-check is experimental, and does not infer the argument types of hooks and routes. */
const KIT_PACKAGES =
  "@sveltejs/kit@3.7.1 @sveltejs/adapter-node@6.0.7 @sveltejs/vite-plugin-svelte@7.5.0 svelte@5.66.0 svelte-check@4.8.2 typescript@6.0.3";
const VITE = "node_modules/vite/bin/vite.js";

const HONO = projectOf(["examples/frameworks/hono"], {
  "typed.ts": `
    import type { Peer } from "gossip";
    import { type ExpressRateLimitStore, expressRateLimitStore } from "gossip/rate-limit";
    import { rateLimiter } from "hono-rate-limiter";
    declare const peer: Peer;
    const store = expressRateLimitStore(peer);
    const annotated: ExpressRateLimitStore = store;
    rateLimiter({ store, keyGenerator: () => "a" });
    rateLimiter({ store: annotated, keyGenerator: () => "a" });
    store.increment = async () => ({ totalHits: 1, resetTime: undefined });`,
});
const KIT = projectOf(["examples/frameworks/sveltekit"], {
  "vite.config.js": `
    import adapter from "@sveltejs/adapter-node";
    import { sveltekit } from "@sveltejs/kit/vite";
    export default { plugins: [sveltekit({ adapter: adapter() })] };`,
  "tsconfig.json": JSON.stringify({
    extends: "$app/tsconfig",
    include: ["src"],
    compilerOptions: { allowJs: true, checkJs: true, strict: true, skipLibCheck: true },
  }),
  "src/app.html":
    "<html><head>%sveltekit.head%</head><body><div>%sveltekit.body%</div></body></html>",
  "src/routes/members/+server.js":
    "export const GET = ({ locals }) => new Response(String(locals.peer.members().size));",
  "src/routes/slow/+server.js": `
    export async function GET({ locals }) {
      ${SLOW_REQUEST}
      await locals.sessions.set("slow", { visits: 1 });
      return new Response("finished");
    }`,
});

beforeAll(async () => {
  appendFileSync(
    join(HONO, "app.mjs"),
    `app.get("/members", (c) => c.text(String(peer.members().size)));
    app.get("/slow", async (c) => {
      ${SLOW_REQUEST}
      await sessions.set("slow", {});
      return c.text("finished");
    });`,
  );
  const common = ["--ignore-scripts", PINNED, await packBuilt(ROOT, HONO), ...COMMON.split(" ")];
  await Promise.all([
    npmInstall(HONO, ...common, ...HONO_PACKAGES.split(" ")),
    npmInstall(KIT, ...common, ...KIT_PACKAGES.split(" ")),
  ]);
});
afterAll(() => {
  for (const folder of [HONO, KIT]) rmSync(folder, { recursive: true, maxRetries: 5 });
});

function viteAt(port: number): string[] {
  return [VITE, "dev", "--host=127.0.0.1", `--port=${port}`, "--strictPort"];
}

test.each([
  ["Vite", viteAt],
  ["node --watch", () => ["--watch", "server.mjs"]],
])(
  "Hono under %s keeps its peer and sessions through five saves of a source file, each of which reloads the application",
  async (_, argv) => {
    await checkSaves({ folder: HONO, argv, files: ["app.mjs"] });
  },
);

test("Hono finishes a running request at SIGTERM, and hands its keys over to another replica, so that no session is lost", async () => {
  await checkShutdown(HONO, "server.mjs");
});

test("the rate limit store type-checks as a store for hono-rate-limiter, even with exactOptionalPropertyTypes", async () => {
  const flags =
    "--module nodenext --target esnext --types node --strict --exactOptionalPropertyTypes --skipLibCheck --noEmit";
  expect(await node(HONO, TSC, ...flags.split(" "), "typed.ts")).toBe("");
});

test("the SvelteKit program passes svelte-check with the settings of a new project", async () => {
  await node(KIT, "node_modules/@sveltejs/kit/svelte-kit.js", "sync");
  const check = await startNode(["node_modules/svelte-check/bin/svelte-check"], { cwd: KIT }).ended;
  expect(check.code, check.stdout + check.stderr).toBe(0);
});

test("SvelteKit keeps its peer and sessions through five saves of its source files, and exits at Ctrl-C", async () => {
  const files = ["src/hooks.server.js", "src/routes/+server.js"];
  const { server } = await checkSaves({ folder: KIT, argv: viteAt, files });
  server.kill("SIGINT");
  expect(await server.ended).toMatchObject({ signal: "SIGINT" });
});

test("SvelteKit builds without a peer being started, finishes a running request at SIGTERM, and exits at Ctrl-C", async () => {
  // GOSSIP_LISTEN is deliberately invalid, so the build would fail if it started a peer.
  const env = { ...ENVIRONMENT, GOSSIP_LISTEN: "not an address" };
  const build = await startNode([VITE, "build"], { cwd: KIT, env }).ended;
  expect(build.code, build.stdout + build.stderr).toBe(0);
  const { children } = await checkShutdown(KIT, "build");
  children[1].kill("SIGINT");
  expect(await children[1].ended).toMatchObject({ signal: "SIGINT" });
});
