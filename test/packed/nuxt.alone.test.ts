// Runs the example for Nuxt with the packed package and the real framework.

import { rmSync } from "node:fs";
import { afterAll, beforeAll, expect, test } from "vitest";
import { packBuilt } from "../../scripts/npm.js";
import { ROOT } from "../files/packages.js";
import { startNode } from "../support/child.js";
import { checkSaves, checkShutdown, projectOf, SLOW_REQUEST } from "./guide-driver.js";
import { npmInstall, PINNED } from "./projects.js";
import { ENVIRONMENT } from "./replicas.js";

const PACKAGES = ["nuxt@4.8.0", "node-cron@4.7.0"];
const NUXT = "node_modules/nuxt/bin/nuxt.mjs";
/**
 * Unsets the CI environment variables. When it detects CI, Nitro terminates a replaced worker without calling the
 * worker's `close` hook. On a developer's machine it always calls the hook.
 */
const NOT_CI = { CI: undefined, GITHUB_ACTIONS: undefined, GITLAB_CI: undefined };

const FOLDER = projectOf(["examples/frameworks/nuxt"], {
  // Telemetry and the update check of the DevTools would use the network.
  ".nuxtrc": "telemetry=false\ndevtools.enabled=false\nnitro.prerender.routes[]=/about.txt\n",
  "app/app.vue": `
    <script setup>
      const { data: greeting } = await useFetch("/");
      const { data: isCounted } = await useFetch("/counted");
    </script>
    <template><p>{{ greeting }}, counted: {{ isCounted }}</p></template>`,
  // Set a client address. Requests over the development server's Unix socket have none, so the rate limit would not
  // count them.
  "server/middleware/address.js": `
    import { Socket } from "node:net";
    export default defineEventHandler((event) => {
      if (import.meta.dev && event.node.req.socket instanceof Socket) event.context.clientAddress = "127.0.0.1";
    });`,
  "server/routes/counted.js":
    'export default defineEventHandler((event) => getResponseHeader(event, "ratelimit-remaining") ? "yes" : "no");',
  "server/routes/about.txt.js": 'export default defineEventHandler(() => "prerendered");',
  "server/routes/members.js":
    "export default defineEventHandler(() => String(services.peer.members().size));",
  "server/routes/slow.js": `
    export default defineEventHandler(async () => {
      ${SLOW_REQUEST}
      await services.sessions.set("slow", {});
      return "finished";
    });`,
});

beforeAll(async () => {
  await npmInstall(FOLDER, "--ignore-scripts", PINNED, await packBuilt(ROOT, FOLDER), ...PACKAGES);
});
afterAll(() => rmSync(FOLDER, { recursive: true, maxRetries: 5 }));

test("Nuxt keeps its sessions through five saves of its source files, duplicates neither the peer nor the cron job, and shares the sessions with useFetch", async () => {
  const { url } = await checkSaves({
    folder: FOLDER,
    argv: (port) => [NUXT, "dev", "--host=127.0.0.1", `--port=${port}`, "--no-fork"],
    files: ["server/utils/services.js", "server/routes/index.js"],
    env: NOT_CI,
  });

  const first = await fetch(`${url}/page`, { headers: { cookie: "session=expired" } });
  expect(await first.text()).toContain("visit 1, counted: no");
  const [cookie] = first.headers.get("set-cookie").split(";");
  const second = await fetch(`${url}/page`, { headers: { cookie } });
  expect(await second.text()).toContain("visit 2, counted: no");
});

test("Nuxt prerenders without a peer being started, finishes a running request at SIGTERM, and hands its keys over to another replica, so that no session is lost", async () => {
  // GOSSIP_LISTEN is deliberately invalid, so the build would fail if it started a peer.
  const env = { ...ENVIRONMENT, GOSSIP_LISTEN: "not an address" };
  const build = await startNode([NUXT, "build"], { cwd: FOLDER, env }).ended;
  expect(build.code, build.stdout + build.stderr).toBe(0);
  expect(build.stdout).toContain("/about.txt");
  await checkShutdown(FOLDER, ".output/server/index.mjs");
});
