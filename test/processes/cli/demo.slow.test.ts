// Tests `gossip demo`: its output, the dashboard that it serves while it runs, and that it leaves no process behind.

import { createServer } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { gossip, gossipChild } from "../../support/command.js";
import { printedJson } from "../../support/printed-json.js";

/** A module to preload that makes the piped standard output look like a terminal. */
const TERMINAL = `data:text/javascript,${encodeURIComponent("process.stdout.isTTY = true;")}`;
const ON_TERMINAL = { env: { NODE_OPTIONS: `--import ${TERMINAL}`, CI: "" } };

function isProcess(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

test("`gossip demo --once` exits after one run even on a terminal, and serves the dashboard on a free port if 7980 is taken", async () => {
  const server = createServer().on("error", () => {});
  server.listen({ host: "127.0.0.1", port: 7980, exclusive: true });
  onTestFinished(() => void server.close());
  const { code, stdout, stderr } = await gossip(["demo", "--once"], ON_TERMINAL);
  expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
  expect(stdout).toMatch(/^Dashboard: http:.*\n\(Something else listens at 127\.0\.0\.1:7980/);
  expect(stdout).toMatch(/kill -9.* is dead.*singleton runs at another.*reads all 200 sessions/s);
  expect(stdout).toMatch(/ioredis connects to (\w+).*kill -9.*to alice, and gets "hello from \1"/s);
  expect(stdout).toMatch(/While the jobs run.*kill -9.*each of the 100 jobs once/s);
  expect(stdout).toMatch(/All went as it should\.\n$/);
});

test("on a terminal, `gossip demo` serves the dashboard while it runs, and Ctrl-C stops all its agent processes", async () => {
  await using demo = gossipChild(["demo", "--json"], ON_TERMINAL);
  const { url } = printedJson("demo", await demo.lines.next());
  expect(await (await fetch(url)).text()).toContain('<script type="module"');
  const pids = printedJson("demo", await demo.lines.next()).agents.map(({ pid }) => pid);
  expect(pids.filter(isProcess)).toHaveLength(5);
  demo.kill("SIGINT");
  expect(await demo.ended).toMatchObject({ code: 0, stderr: "" });
  expect(pids.filter(isProcess)).toEqual([]);
});

test.each([
  ["the demo", "the demo was interrupted: run it again"],
  ["alice", "alice failed in the middle of the demo: its process has ended"],
])(
  "a non-interactive `gossip demo` fails with a one-line error if one of its processes (%s) is killed",
  async (victim, message) => {
    await using demo = gossipChild(["demo", "--json"]);
    const { pid } = printedJson("demo", await demo.lines.next());
    if (victim === "alice") process.kill(pid, "SIGKILL");
    else demo.kill("SIGTERM");
    expect(await demo.ended).toMatchObject({ code: 1, stderr: `gossip: ${message}\n` });
    expect(isProcess(pid)).toBe(false);
  },
);
