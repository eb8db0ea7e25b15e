// Tests an agent that has run out of file descriptors. It must keep running, and answer requests as well as it can.

import { writeFileSync } from "node:fs";
import { Agent, get } from "node:http";
import { connect, type Socket } from "node:net";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { startAgent, type TestAgent } from "../../support/agent.js";
import { eventually } from "../../support/eventually.js";
import { testFolder } from "../../support/folder.js";
import { needsLinux } from "../../support/platform.js";

/** The agent's descriptor limit: more than it normally needs, but low enough for a test to exhaust. */
const DESCRIPTORS = 250;
const PATHS = ["/", "/assets/none.js", "/metrics", "/v1/members", "/v1/stats", "/v1/health"];

const sockets: Socket[] = [];
const client = new Agent({ keepAlive: true, maxSockets: 1 });

beforeEach(() => needsLinux("ulimit, and a backlog of 500 connections"));

afterEach(() => {
  for (const socket of sockets.splice(0)) socket.destroy();
  client.destroy();
});

/** Opens connections until the agent has no file descriptors left. */
async function exhaustDescriptors({ address }: TestAgent): Promise<void> {
  const [host = "", port] = address.split(":");
  let closed = 0;
  for (let count = 0; count < 2 * DESCRIPTORS; count += 1) {
    const socket = connect(Number(port), host).on("error", () => {});
    socket.once("close", () => {
      closed += 1;
    });
    sockets.push(socket.resume());
  }
  // Connections for which the agent has no descriptor are accepted and closed at once.
  await eventually(() => expect(closed).toBeGreaterThan(DESCRIPTORS / 2));
}

/** Requests `path` over a keep-alive connection, and returns the HTTP status. */
function statusOf({ admin }: TestAgent, path: string): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    get(`http://${admin}${path}`, { agent: client }, (response) => {
      response.resume().once("end", () => resolve(response.statusCode));
    }).once("error", reject);
  });
}

test("an agent without free file descriptors still responds to admin HTTP requests, and serves the dashboard again when descriptors are freed", {
  tags: "slow",
}, async () => {
  await using agent = await startAgent([], { descriptors: DESCRIPTORS });
  expect(await statusOf(agent, "/v1/health")).toBe(200);
  await exhaustDescriptors(agent);
  for (const path of PATHS) expect(await statusOf(agent, path), path).toBeGreaterThanOrEqual(200);
  expect(await statusOf(agent, "/")).toBe(500);
  await agent.says(/^a request could not be answered: EMFILE/);
  for (const socket of sockets) socket.destroy();
  await eventually(async () => expect(await statusOf(agent, "/")).toBe(200));
  agent.signal("SIGTERM");
  expect(await agent.ended()).toBe(0);
});

test("an agent's health check fails while no file descriptor is free, and passes again afterwards", {
  tags: "slow",
}, async () => {
  const flags = ["--check-command", "true", "--check-interval", "20ms"];
  await using agent = await startAgent(flags, { descriptors: DESCRIPTORS });
  await agent.says("the service passes its check");
  await exhaustDescriptors(agent);
  await agent.says(/^the service fails: .*EMFILE/);
  for (const socket of sockets) socket.destroy();
  await eventually(() => {
    const passes = agent.log.filter(({ msg }) => msg === "the service passes its check");
    expect(passes.length).toBeGreaterThan(1);
  });
});

test("an agent's config reload fails with a logged error while no file descriptor is free, and succeeds after descriptors are freed", {
  tags: "slow",
}, async () => {
  const config = join(testFolder(), "settings.yaml");
  writeFileSync(config, "name: a\n");
  await using agent = await startAgent(["--config", config], { descriptors: DESCRIPTORS });
  await exhaustDescriptors(agent);
  agent.signal("SIGHUP");
  await agent.says(/^the reload failed, so nothing has changed: .*EMFILE/);
  for (const socket of sockets) socket.destroy();
  await eventually(async () => {
    agent.signal("SIGHUP");
    await agent.says(/^reloaded /);
  });
});
