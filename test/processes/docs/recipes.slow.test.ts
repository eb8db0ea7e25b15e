// Runs the production recipes of the manual and the README in a shell, as three replicas that must pass
// `gossip check`. The replicas share one machine, so only the secret, the hosts and the ports are replaced.

import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { ROOT } from "../../../scripts/revision.js";
import { start } from "../../support/child.js";
import { gossip } from "../../support/command.js";
import { eventually } from "../../support/eventually.js";
import { testFolder } from "../../support/folder.js";
import { freePorts } from "../../support/hosts.js";
import { blocksOf } from "../../support/markdown.js";
import { needsPosix } from "../../support/platform.js";

const DEPLOYS = "docs/operate/deploys.md";
const BOUND_MS = 60_000;

/** An application that was written for Redis, with sessions and a queue. It answers as the program in the manual does. */
const REDIS_APPLICATION = `
  import { Queue, QueueEvents, Worker } from "bullmq";
  import { RedisStore } from "connect-redis";
  import express from "express";
  import session from "express-session";
  import { createClient } from "redis";
  const connection = { url: process.env.REDIS_URL };
  const client = createClient(connection);
  const queue = new Queue("visits", { connection });
  const events = new QueueEvents("visits", { connection });
  new Worker("visits", () => client.incr("all"), { connection });
  const app = express();
  app.use(session({ store: new RedisStore({ client }), secret: "s", resave: false, saveUninitialized: true }));
  app.get("/", async (_, response) => {
    const job = await queue.add("count", {});
    response.end("visit " + (await job.waitUntilFinished(events)));
  });
  Promise.all([client.connect(), events.waitUntilReady()]).then(() => app.listen(process.env.PORT));
`;
const LIBRARIES = ["bullmq", "connect-redis", "express", "express-session", "redis"];

function newProject() {
  const cwd = testFolder();
  mkdirSync(join(cwd, "node_modules/.bin"), { recursive: true });
  symlinkSync(ROOT, join(cwd, "node_modules/gossip"));
  for (const name of LIBRARIES)
    symlinkSync(join(ROOT, "node_modules", name), join(cwd, "node_modules", name));
  symlinkSync(join(ROOT, "dist/cli/main.js"), join(cwd, "node_modules/.bin/gossip"));
  writeFileSync(join(cwd, "package.json"), JSON.stringify({ type: "module" }));
  writeFileSync(join(cwd, "server.js"), REDIS_APPLICATION);
  writeFileSync(join(cwd, "server.mjs"), blocksOf(DEPLOYS, "js")[0]);
  return cwd;
}

/** Runs the lines in a shell. When the test ends, the shell is killed with all that it has started. */
function shell(lines, cwd, env = {}) {
  // Vitest sets NODE_ENV, which the recipe must set itself.
  const options = { cwd, env: { NODE_ENV: undefined, ...env }, detached: true };
  const child = start("/bin/sh", ["-c", lines.join("\n")], options);
  onTestFinished(async () => {
    if (!child.hasEnded) process.kill(-child.pid, "SIGKILL");
    await child.ended;
  });
  return child;
}

test.each([
  [DEPLOYS, "gossip run -- node server.js"],
  [DEPLOYS, "node server.mjs"],
  ["README.md", "gossip run -- node server.js"],
])(
  "three replicas of the recipe in %s for `%s` share a counter, and pass `gossip check`",
  { timeout: 3 * BOUND_MS },
  async (document, command) => {
    needsPosix("a shell");
    const cwd = newProject();
    const blocks = blocksOf(document, "sh").map((block) => block.trim());
    const recipe = blocks.find((block) => block.startsWith("export") && block.endsWith(command));
    const check = blocks.find((block) => block.endsWith("gossip check"));
    const secret = (await gossip(["keys", "generate"])).stdout.trim();
    const [peerPorts, httpPorts, redisPorts] = [
      await freePorts(3),
      await freePorts(3),
      await freePorts(3),
    ];
    const linesOf = (replica) =>
      recipe
        .replace("=SECRET", `=${secret}`)
        .replace("0.0.0.0:7946", `0.0.0.0:${peerPorts[replica]}`)
        .replace(/host-(\d):7946/g, (_, host) => `127.0.0.1:${peerPorts[host - 1]}`)
        .split("\n");

    const replicas = httpPorts.map((port, replica) =>
      shell(linesOf(replica), cwd, {
        PORT: `${port}`,
        GOSSIP_REDIS: `127.0.0.1:${redisPorts[replica]}`,
      }),
    );
    const answers = [];
    for (const [replica, port] of httpPorts.entries()) {
      const visit = () =>
        fetch(`http://127.0.0.1:${port}`).catch(() => expect.fail(replicas[replica].stderr));
      answers.push(await (await eventually(visit, BOUND_MS)).text());
    }
    expect(answers).toEqual(["visit 1", "visit 2", "visit 3"]);

    const variables = linesOf(0).slice(0, -1);
    expect(await shell([...variables, check], cwd).ended).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/^passed.*\nstore "\w+" survives one crash/),
    });
  },
);
