// Runs examples/shop under the real PM2, with the manual's ecosystem.config.js.

import { appendFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { ROOT } from "../files/packages.js";
import { eventually } from "../support/eventually.js";
import { testFolder } from "../support/folder.js";
import { freePorts } from "../support/hosts.js";
import { blocksOf } from "../support/markdown.js";
import { PM2_PACKAGE, startPm2 } from "./pm2.js";
import { newProject, npmInstall } from "./projects.js";

const BOUND_MS = 120_000;

test("a reload, scaling and kill -9 of one or all PM2 workers lose no session, and the singleton runs in one process at a time", async () => {
  const cwd = newProject(testFolder());
  await npmInstall(cwd, "--ignore-scripts", PM2_PACKAGE);
  const [port, first] = await freePorts(7);
  const [url, log] = [`http://127.0.0.1:${port}`, join(cwd, "shop.log")];
  const config = `${blocksOf("docs/operate/platforms.md", "js")[0]}
    const [app] = module.exports.apps;
    Object.assign(app, { cwd: "${ROOT}", log_file: "${log}", merge_logs: true, disable_source_map_support: true });
    app.log_date_format = "YYYY-MM-DDTHH:mm:ss.SSS";
    Object.assign(app.env, { GOSSIP_LISTEN: "127.0.0.1:${first}", GOSSIP_SEEDS: "127.0.0.1:${first}" });
    Object.assign(app.env, { GOSSIP_PROFILE: "wan", HOST: "127.0.0.1", PORT: ${port}, RATE_LIMIT: 1e9 });
    app.env.GOSSIP_DATA_DIR = "${join(cwd, "data")}";`;
  writeFileSync(join(cwd, "shop.config.cjs"), config);
  const pm2 = (words) => startPm2(cwd, words);
  const logged = () => readFileSync(log, "utf8").split("\n").sort().join("\n");
  const started = (count) =>
    eventually(() => expect(logged().match(/listening/g), logged()).toHaveLength(count), BOUND_MS);
  // Run the daemon as a child of this test, so that its workers stop with it.
  await using _daemon = pm2("start shop.config.cjs --no-daemon");
  await started(4);

  const cookies: string[] = [];
  while (cookies.length < 50) {
    const response = await fetch(`${url}/login/ann`, { method: "POST" });
    await response.text();
    cookies.push(response.headers.getSetCookie()[0].split(";")[0]);
  }
  const statuses = new Set();
  const visit = async (cookie) => {
    const headers = { cookie, connection: "close" };
    const { status } = await fetch(`${url}/cart`, { method: "HEAD", headers });
    statuses.add(status);
    expect(status).toBe(200);
  };
  let turn = 0;
  // A connection may break when its worker stops, but every response that does arrive must be a success.
  const traffic = setInterval(() => visit(cookies[turn++ % 50]).catch(() => {}), 100);
  onTestFinished(() => clearInterval(traffic));
  for (const command of ["reload shop", "scale shop 5", "scale shop 4"]) {
    expect(await pm2(command).ended).toMatchObject({ code: 0 });
    await started(command === "reload shop" ? 8 : 9);
  }
  const turns = () => logged().match(/(?<=offers )(run|end) in process \d+/g) ?? [];
  await eventually(() => expect(turns().at(-1)).toContain("run"), BOUND_MS);
  const pid = Number(turns().at(-1).split(" ").at(-1));
  appendFileSync(log, `${new Date().toISOString().slice(0, -1)}: offers end in process ${pid}\n`);
  process.kill(pid, "SIGKILL");
  await started(10);
  for (const cookie of cookies) await eventually(() => visit(cookie), BOUND_MS);
  expect([...statuses], logged()).toEqual([200]);
  await eventually(() => expect(turns().join()).toMatch(/^(run( \D+\d+),end\2,)+run[^,]+$/));

  const pids = (await pm2("pid shop").ended).stdout.match(/^\d+$/gm);
  expect(pids).toHaveLength(4);
  for (const each of pids) process.kill(Number(each), "SIGKILL");
  await started(14);
  for (const cookie of cookies) await eventually(() => visit(cookie), BOUND_MS);
  expect([...statuses], logged()).toEqual([200]);
});
