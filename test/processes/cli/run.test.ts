// `gossip run`, as the user of an unchanged program sees it.

import { writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { send, statOf } from "../../../src/agent/cli/run/process-group.js";
import { start } from "../../support/child.js";
import { gossip } from "../../support/command.js";
import { eventually } from "../../support/eventually.js";
import { testFolder } from "../../support/folder.js";
import { freePorts } from "../../support/hosts.js";
import { needsLinux, needsPosix } from "../../support/platform.js";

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
  const exit = (code = 7) => {
    child.write(`exit ${code}\n`);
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

const run = (...words) => [...GOSSIP, "run", "--", ...words];
const hasEnded = (pid) => eventually(() => expect(["Z", ""]).toContain(statOf(pid)[0]));

test("the arguments, the streams and the exit code pass through, even without --", async () => {
  needsPosix("signals and sh");
  const words = ["sh", "-c", 'cat; printf "%s|" "$@"; exit 7', "sh", "--version", "$HOME x"];
  const ended = await gossip(["run", ...words], { ...inDev(), input: "in|" });
  expect(ended).toEqual({ code: 7, stdout: "in|--version|$HOME x|", stderr: "" });
});

test("the program gets each signal exactly once if it is sent to the command's whole process group", async () => {
  needsLinux("the command setsid of util-linux");
  const replica = await started(inDev(), ["setsid", ...run(...PROGRAM)]);
  for (const signal of ["SIGHUP", "SIGTERM", "SIGQUIT", "SIGINT"]) {
    process.kill(-replica.process.pid, signal);
    expect(await replica.lines.next()).toBe(signal);
    expect(await replica.ask("PING")).toBe("PONG");
  }
  expect(await replica.exit()).toMatchObject({ code: 7, stderr: "" });
});

test("the program keeps Redis until it has ended, even beyond the grace period", async () => {
  needsPosix("signals");
  const { env, cwd } = inDev();
  const replica = await started({ env: { ...env, GOSSIP_GRACE_PERIOD: "1s" }, cwd });
  replica.kill("SIGTERM");
  expect(await replica.lines.next()).toBe("SIGTERM");
  await replica.ask("SET period running PX 1000");
  await eventually(async () => expect(await replica.ask("GET period")).toBe("null"));
  expect(await replica.exit()).toMatchObject({ code: 7, stderr: "" });
});

test.each([
  ["a shell", "SIGTERM", ["sh", "-c", '"$@"; exit', "sh"]],
  ["a shell", "SIGINT", ["sh", "-c", '"$@"; exit', "sh"]],
  [
    "a launcher that passes no signal on",
    "SIGTERM",
    [
      process.execPath,
      "-e",
      'child_process.spawn(process.argv[1], process.argv.slice(2), { stdio: "inherit" })',
    ],
  ],
])(
  "a server behind %s gets %s once, and keeps Redis until it has ended",
  async (_, signal, launcher) => {
    needsLinux("/proc");
    const replica = await started(inDev(), run(...launcher, ...PROGRAM));
    replica.kill(signal);
    expect(await replica.lines.next()).toBe(signal);
    expect(await replica.ask("INCR count")).toBe("1");
    expect((await replica.exit()).stdout.match(/SIG\w+/g)).toEqual([signal]);
  },
);

test("a server behind npm start gets the stop signal once", async () => {
  needsLinux("/proc");
  const setup = inDev();
  const scripts = { start: `exec ${PROGRAM.join(" ")}` };
  writeFileSync(join(setup.cwd, "package.json"), JSON.stringify({ scripts }));
  const replica = await started(setup, run("npm", "--no-update-notifier", "--silent", "start"));
  replica.kill("SIGTERM");
  expect(await replica.lines.next()).toBe("SIGTERM");
  expect(await replica.ask("INCR count")).toBe("1");
  expect((await replica.exit()).stdout.match(/SIG\w+/g)).toEqual(["SIGTERM"]);
});

test("the command leaves no process running, whether its program ends or it is killed", async () => {
  needsLinux("/proc");
  const { stdout } = await gossip(["run", "sh", "-c", "sleep 600 & echo $!"], inDev());
  await hasEnded(Number(stdout));
  const replica = launch(
    inDev(),
    run("sh", "-c", 'sleep 600 & echo $!; exec "$@"', "sh", ...PROGRAM),
  );
  const pid = Number(await replica.lines.next());
  await replica.lines.next();
  await replica.ask("PING");
  replica.kill("SIGKILL");
  await hasEnded(pid);
});

test("a process that outlives the program and ignores SIGTERM is killed at the end of the grace period", async () => {
  needsLinux("/proc");
  const { env, cwd } = inDev();
  const script = '(trap "" TERM; echo started; exec sleep 600) & wait';
  const setup = { env: { ...env, GOSSIP_GRACE_PERIOD: "1s" }, cwd };
  const replica = await started(setup, run("sh", "-c", script));
  replica.kill("SIGTERM");
  expect((await replica.ended).stderr).toMatch(/killed the processes .*: \d+\n/);
});

test("without a terminal, the signals of job control reach a server behind a shell, and suspend nothing", async () => {
  needsLinux("/proc");
  const replica = await started(inDev(), run("sh", "-c", '"$@"; exit', "sh", ...PROGRAM));
  for (const signal of ["SIGTSTP", "SIGTTIN", "SIGTTOU"]) {
    replica.kill(signal);
    expect(await replica.lines.next()).toBe(signal);
    expect(await replica.ask("PING")).toBe("PONG");
  }
  await replica.exit();
});

test("a stop also ends a shell's background command, which ignores SIGINT", async () => {
  needsLinux("/proc");
  const replica = await started(
    inDev(),
    run("sh", "-c", 'sleep 600 & exec "$@"', "sh", ...PROGRAM),
  );
  replica.kill("SIGINT");
  expect(await replica.lines.next()).toBe("SIGINT");
  expect(await replica.exit()).toMatchObject({ code: 7 });
});

test.each([
  ["HUP", { signal: "SIGHUP" }],
  ["ABRT", { code: 134 }],
  ["34", { code: 162 }],
])("if the signal %s kills the program, the command ends with %j", async (signal, ending) => {
  needsLinux("real-time signals");
  const replica = launch(inDev(), run("sh", "-c", `kill -${signal} $$`));
  expect(await replica.ended).toMatchObject(ending);
});

test("a missing program gives 127, and one that cannot be executed 126", async () => {
  needsPosix("signals and sh");
  const missing = await gossip(["run", "--", "no-such-program"], inDev());
  expect(missing).toMatchObject({ code: 127, stderr: expect.stringContaining("no-such-program") });
  expect(await gossip(["run", "--", testFolder()], inDev())).toMatchObject({ code: 126 });
});

test("Ctrl-C in a terminal reaches the program once, even behind npm start", async () => {
  needsLinux("the command script of util-linux");
  const setup = inDev();
  const scripts = { start: `exec ${PROGRAM.join(" ")}` };
  writeFileSync(join(setup.cwd, "package.json"), JSON.stringify({ scripts }));
  const words = run("npm", "--no-update-notifier", "--silent", "start");
  const line = `exec ${words.map((word) => `'${word}'`).join(" ")}`;
  const terminal = launch(setup, ["script", "-qec", line, "/dev/null"]);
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

test("with GOSSIP_DEV, the keys last between runs", async () => {
  const setup = inDev();
  for (const count of ["1", "2"]) {
    const replica = await started(setup);
    expect(await replica.ask("INCR count")).toBe(count);
    await replica.exit();
  }
});

test("two runs without settings work side by side, and warn of nothing", async () => {
  const replicas = await Promise.all([started({}), started({})]);
  for (const replica of replicas) expect(await replica.ask("INCR count")).toBe("1");
  for (const replica of replicas) expect(await replica.exit()).toMatchObject({ stderr: "" });
});

test("a taken Redis port and a replaced REDIS_URL are reported", async () => {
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

test("NODE_OPTIONS=--inspect gives the program the inspector's port", async () => {
  const [port] = await freePorts(1);
  const { env, cwd } = inDev();
  const setup = { env: { ...env, NODE_OPTIONS: `--inspect=127.0.0.1:${port}` }, cwd };
  const { stdout } = await gossip(["run", process.execPath, "-p", "inspector.url()"], setup);
  expect(stdout).toContain(`ws://127.0.0.1:${port}/`);
});

test("the command reads its own --env-file, and refuses settings that only its program would read", async () => {
  const setup = inDev();
  writeFileSync(join(setup.cwd, ".env"), "\uFEFFGOSSIP_REDIS_PASSWORD_FILE=password\r\n");
  writeFileSync(join(setup.cwd, "password"), "secret\n");
  const program = ["--", process.execPath, "--env-file=.env", "-p", "process.env.REDIS_PASSWORD"];
  const refused = await gossip(["run", ...program], setup);
  expect(refused).toMatchObject({
    code: 2,
    stderr: expect.stringContaining("run --env-file .env"),
  });
  const read = await gossip(["run", "--env-file", ".env", ...program], setup);
  expect(read).toMatchObject({ code: 0, stdout: "secret\n" });
});

test.each([
  ["a shell's script", "app.env", ["sh", "-c", "node --env-file 'app.env' server.js"]],
  ["a package's script", "app.env", ["npm", "start"]],
  ["the program's code", ".env", ["node", "server.js"]],
])("a data directory in a file that only %s loads is refused", async (_, file, words) => {
  const cwd = testFolder();
  const scripts = { start: "npm run serve", serve: "node --env-file=app.env server.js" };
  writeFileSync(join(cwd, "package.json"), JSON.stringify({ scripts }));
  writeFileSync(join(cwd, file), "GOSSIP_DATA_DIR=data\n");
  const { code, stderr } = await gossip(["run", "--check", "--", ...words], { cwd });
  expect([code, stderr]).toEqual([2, expect.stringContaining(`run --env-file ${file}`)]);
});

test("a start that waits for its seeds says so, and a signal ends it", async () => {
  needsPosix("signals and sh");
  const [, second] = await replicaSetups(2);
  const replica = launch(second);
  await replica.warns("gossip: the program starts once another replica answers");
  replica.kill("SIGTERM");
  expect(await replica.ended).toMatchObject({ signal: "SIGTERM", stdout: "" });
});

/** The variables of a replica that has seeds, and starts without waiting for them. */
async function soleReplica(env = {}) {
  const [setup] = await replicaSetups(1, {
    GOSSIP_ALONE_AFTER: "0s",
    GOSSIP_GRACE_PERIOD: "1h",
    ...env,
  });
  return setup;
}

test("a replica with seeds and no data directory starts a failed program again, and keeps the keys", async () => {
  const [port] = await freePorts(1);
  const replica = await started(await soleReplica({ GOSSIP_ADMIN: `127.0.0.1:${port}` }));
  await replica.ask("INCR count");
  expect(await replica.ask("exit 1")).toMatch(/^started/);
  expect(await replica.ask("INCR count")).toBe("2");
  expect(replica.stderr).toContain("the program has failed with 1, and starts again");
  const metrics = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
  expect(metrics).toMatch(/^gossip_program_restarts_total\S* 1$/m);
  // A program that succeeds ends the command, which waits for no successor.
  expect(await replica.exit(0)).toMatchObject({ code: 0 });
});

test("a replica that holds no keys ends with its failed program", { tags: "slow" }, async () => {
  const [holder, { env }] = await replicaSetups(2);
  await started(holder);
  const worker = await started({ env: { ...env, GOSSIP_REDIS_HOLD: "false" } });
  expect(await worker.exit(7)).toMatchObject({ code: 7 });
});

test("a replica whose terminal has closed does not start its program again", async () => {
  needsLinux("the command script of util-linux");
  const words = run("sh", "-c", "echo $PPID; exec sleep 600");
  const line = `exec ${words.map((word) => `'${word}'`).join(" ")}`;
  const terminal = launch(await soleReplica(), ["script", "-qec", line, "/dev/null"]);
  const pid = Number(await terminal.lines.next((each) => /^\d+\s*$/.test(each)));
  onTestFinished(() => void send(pid, "SIGKILL"));
  terminal.kill("SIGKILL");
  await hasEnded(pid);
});

test("a second signal ends a last holder's wait for a successor, and the program gets only one signal", async () => {
  needsPosix("signals");
  const replica = await started(await soleReplica());
  await replica.ask("INCR count");
  replica.kill("SIGQUIT");
  await replica.warns("waits for a successor");
  expect(await replica.ask("INCR count")).toBe("2");
  await replica.killAgain("SIGQUIT");
  expect(await replica.lines.next()).toBe("SIGQUIT");
  const { code, stdout } = await replica.exit();
  expect([code, stdout.match(/SIG\w+/g)]).toEqual([7, ["SIGQUIT"]]);
});

test("a last holder's program gets its signal only once a successor has the keys", async () => {
  needsPosix("signals");
  const [first, second] = await replicaSetups(2, {
    GOSSIP_ALONE_AFTER: "0s",
    GOSSIP_GRACE_PERIOD: "1h",
  });
  const old = await started(first);
  await old.ask("INCR count");
  old.kill("SIGTERM");
  const successor = await started(second);
  expect(await old.ask("INCR count")).toBe("2");
  // The old replica goes on serving while the platform moves its traffic. A second signal ends that wait too.
  await old.killAgain("SIGTERM");
  expect(await old.lines.next()).toBe("SIGTERM");
  await old.exit();
  expect(await successor.ask("INCR count")).toBe("3");
});

test("gossip check inspects gossip run replicas, even without NODE_ENV", async () => {
  const [setup] = await replicaSetups(1, { GOSSIP_ALONE_AFTER: "0s" });
  await (await started(setup)).ask("INCR count");
  const { code, stdout } = await gossip(["check", "--timeout", "100ms"], setup);
  expect([code, stdout]).toEqual([1, expect.stringContaining("no-backup")]);
});

test("a nested run and a one-off run share the replica's keys", async () => {
  const [redisPort] = await freePorts(1);
  const variables = { GOSSIP_REDIS: `127.0.0.1:${redisPort}`, GOSSIP_DATA_DIR: testFolder() };
  const [setup] = await replicaSetups(1, variables);
  const nested = await started(setup, [...GOSSIP, "run", ...GOSSIP, "run", ...PROGRAM]);
  expect(await nested.ask("INCR count")).toBe("1");
  const oneOff = await started(setup, [...GOSSIP, "run", "--one-off", "--", ...PROGRAM]);
  expect(await oneOff.ask("INCR count")).toBe("2");
  for (const each of [oneOff, nested]) expect(await each.exit()).toMatchObject({ code: 7 });
});

test("a one-off run does not start a failed program again, even without a data directory", async () => {
  const setup = await soleReplica();
  await started(setup);
  const oneOff = await started(setup, [...GOSSIP, "run", "--one-off", "--", ...PROGRAM]);
  await expect(oneOff.ask("exit 7")).rejects.toThrow("ended with 7");
});

test("a one-off run without settings is refused, because it could join another project", async () => {
  const { code, stderr } = await gossip(["run", "--one-off", "--", ...PROGRAM]);
  expect([code, stderr]).toEqual([2, expect.stringContaining("GOSSIP_DEV=true")]);
});
