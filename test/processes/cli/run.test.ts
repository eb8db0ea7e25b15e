// `gossip run`, as the user of an unchanged program sees it.

import { writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { start } from "../../support/child.js";
import { gossip } from "../../support/command.js";
import { eventually } from "../../support/eventually.js";
import { testFolder } from "../../support/folder.js";
import { freePorts } from "../../support/hosts.js";
import { needsLinux, needsPosix } from "../../support/platform.js";

const SLOW = { tags: "slow" };
const pathOf = (file) => fileURLToPath(new URL(file, import.meta.url));
const GOSSIP = [process.execPath, pathOf("../../../dist/cli/main.js")];
const PROGRAM = [process.execPath, pathOf("redis-program.js")];
const FREE_REDIS = { GOSSIP_REDIS: "127.0.0.1:0" };
/** Development mode does not wait for other members, so it starts fastest. */
const inDev = () => ({ env: { ...FREE_REDIS, GOSSIP_DEV: "true" }, cwd: testFolder() });

function launch({ env, cwd }, [file, ...args] = [...GOSSIP, "run", "--", ...PROGRAM]) {
  const child = start(file, args, { env: { ...FREE_REDIS, ...env }, cwd });
  onTestFinished(() => child.stop());
  const ask = (line) => {
    child.write(`${line}\n`);
    return child.lines.next();
  };
  const exit = () => {
    child.write("exit\n");
    return child.ended;
  };
  const warns = (text) => eventually(() => expect(child.stderr).toContain(text));
  return Object.assign(child, { ask, exit, warns });
}

async function started(setup, command) {
  const replica = launch(setup, command);
  await replica.lines.next((line) => line.startsWith("started"));
  return replica;
}

/** Returns the variables of replicas that are each other's seeds. */
async function replicaSetups(count, env = {}) {
  const addresses = (await freePorts(count)).map((port) => `127.0.0.1:${port}`);
  return addresses.map((address) => ({
    env: { GOSSIP_LISTEN: address, GOSSIP_SEEDS: addresses[0], ...env },
  }));
}

test("the arguments, the streams and the exit code pass through, even without --", async () => {
  needsPosix("signals and sh");
  const words = ["sh", "-c", 'cat; printf "%s|" "$@"; exit 7', "sh", "--version", "$HOME x"];
  const ended = await gossip(["run", ...words], { ...inDev(), input: "in|" });
  expect(ended).toEqual({ code: 7, stdout: "in|--version|$HOME x|", stderr: "" });
});

test("the program gets signals, and can use Redis until it ends", async () => {
  needsPosix("signals and sh");
  const replica = await started(inDev());
  for (const signal of ["SIGHUP", "SIGINT", "SIGTERM"]) {
    replica.kill(signal);
    expect(await replica.lines.next()).toBe(signal);
  }
  expect(await replica.ask("INCR count")).toBe("1");
  expect(await replica.exit()).toMatchObject({ code: 7, stderr: "" });
});

test("the command ends with the signal that has ended the program", SLOW, async () => {
  needsPosix("signals and sh");
  const replica = launch(inDev(), [...GOSSIP, "run", "--", "sh", "-c", "kill -HUP $$"]);
  expect(await replica.ended).toMatchObject({ signal: "SIGHUP" });
});

test("a missing program gives 127, and one that cannot be executed 126", SLOW, async () => {
  needsPosix("signals and sh");
  const missing = await gossip(["run", "--", "no-such-program"], inDev());
  expect(missing).toMatchObject({ code: 127, stderr: expect.stringContaining("no-such-program") });
  expect(await gossip(["run", "--", testFolder()], inDev())).toMatchObject({ code: 126 });
});

test("Ctrl-C in a terminal reaches the program once", SLOW, async () => {
  needsLinux("the command script of util-linux");
  const words = [...GOSSIP, "run", "--", ...PROGRAM];
  const line = `exec ${words.map((word) => `'${word}'`).join(" ")}`;
  const terminal = launch(inDev(), ["script", "-qec", line, "/dev/null"]);
  const shows = (text) => terminal.lines.next((each) => each.includes(text));
  await shows("started");
  terminal.write("\x03");
  await shows("SIGINT");
  // `gossip run` itself answers the PING. So if it had forwarded a second SIGINT, that would arrive before the PONG.
  terminal.write("PING\n");
  await shows("PONG");
  const { code, stdout } = await terminal.exit();
  expect([code, stdout.match(/SIGINT/g)]).toEqual([7, ["SIGINT"]]);
});

test("with GOSSIP_DEV, the keys last between runs", SLOW, async () => {
  const setup = inDev();
  for (const count of ["1", "2"]) {
    const replica = await started(setup);
    expect(await replica.ask("INCR count")).toBe(count);
    await replica.exit();
  }
});

test("two runs without settings work side by side, and warn of nothing", SLOW, async () => {
  const replicas = await Promise.all([started({}), started({})]);
  for (const replica of replicas) expect(await replica.ask("INCR count")).toBe("1");
  for (const replica of replicas) expect(await replica.exit()).toMatchObject({ stderr: "" });
});

test("a taken Redis port and a replaced REDIS_URL are reported", SLOW, async () => {
  const [port] = await freePorts(1);
  const server = createServer().listen(port, "127.0.0.1");
  onTestFinished(() => void server.close());
  const taken = await gossip(["run", "--redis", `127.0.0.1:${port}`, "--", ...PROGRAM], inDev());
  expect(taken).toMatchObject({ code: 1, stdout: "" });
  expect(taken.stderr).toMatch(/is in use.*--redis.*A Redis server/);

  const { env, cwd } = inDev();
  writeFileSync(join(cwd, "password"), "new/secret\n");
  const variables = {
    REDIS_URL: "redis://:old-secret@old",
    GOSSIP_REDIS_PASSWORD_FILE: "password",
  };
  const replica = await started({ env: { ...env, ...variables }, cwd });
  expect(await replica.ask("INCR count")).toBe("1");
  await replica.warns("replaced REDIS_URL");
  expect(replica.stderr).not.toContain("secret");
});

test("a start that waits for its seeds says so, and a signal ends it", SLOW, async () => {
  needsPosix("signals and sh");
  const [, second] = await replicaSetups(2);
  const replica = launch(second);
  await replica.warns("the program has not started, because this peer waits for its seeds");
  replica.kill("SIGTERM");
  expect(await replica.ended).toMatchObject({ signal: "SIGTERM", stdout: "" });
});

test(
  "a last holder's program gets its signal only once a successor has the keys",
  SLOW,
  async () => {
    needsPosix("signals and sh");
    const [first, second] = await replicaSetups(2, { GOSSIP_GRACE_PERIOD: "90s" });
    const old = await started(first);
    await old.ask("INCR count");
    old.kill("SIGTERM");
    const successor = await started(second);
    expect(await old.ask("INCR count")).toBe("2");
    expect(await old.lines.next()).toBe("SIGTERM");
    await old.exit();
    expect(await successor.ask("INCR count")).toBe("3");
    // A program that ends by itself waits for no successor, which would outlast this test.
    expect(await successor.exit()).toMatchObject({ code: 7 });
  },
);

test(
  "at the grace period's deadline the command warns, and still waits for the program",
  SLOW,
  async () => {
    needsPosix("signals and sh");
    const { env, cwd } = inDev();
    const replica = await started({ env: { ...env, GOSSIP_GRACE_PERIOD: "2s" }, cwd });
    replica.kill("SIGTERM");
    await replica.warns("the program still runs after SIGTERM");
    expect(await replica.lines.next()).toBe("SIGTERM");
    await eventually(async () => expect(await replica.ask("INCR count")).toMatch(/Error/));
    expect(await replica.exit()).toMatchObject({ code: 7 });
  },
);

test("gossip check inspects gossip run replicas, even without NODE_ENV", SLOW, async () => {
  needsLinux("/proc");
  const [first, second] = await replicaSetups(2, { GOSSIP_GRACE_PERIOD: "50s" });
  const [, third] = await replicaSetups(2, { GOSSIP_SEEDS: first.env.GOSSIP_LISTEN });
  await started(first);
  await started(second);
  expect(await gossip(["check"], first)).toMatchObject({ code: 0 });

  await started(third, [...GOSSIP, "run", "--", "sh", "-c", '"$@"; exit', "sh", ...PROGRAM]);
  const { code, stdout } = await gossip(["check", "--timeout", "1s"], first);
  expect(code).toBe(1);
  expect(stdout).toContain("no-grace-period");
  expect(stdout).toContain("the program of gossip run is sh");
});

test("a nested run and a one-off run share the replica's keys", SLOW, async () => {
  const [redisPort] = await freePorts(1);
  const variables = { GOSSIP_REDIS: `127.0.0.1:${redisPort}`, GOSSIP_DATA_DIR: testFolder() };
  const [setup] = await replicaSetups(1, variables);
  const nested = await started(setup, [...GOSSIP, "run", ...GOSSIP, "run", ...PROGRAM]);
  expect(await nested.ask("INCR count")).toBe("1");
  const oneOff = await started(setup, [...GOSSIP, "run", "--one-off", "--", ...PROGRAM]);
  expect(await oneOff.ask("INCR count")).toBe("2");
  for (const each of [oneOff, nested]) expect(await each.exit()).toMatchObject({ code: 7 });
});

test("a one-off run without settings is refused, because it could join another project", async () => {
  const { code, stderr } = await gossip(["run", "--one-off", "--", ...PROGRAM]);
  expect([code, stderr]).toEqual([2, expect.stringContaining("GOSSIP_DEV=true")]);
});
