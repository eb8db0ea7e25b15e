// Tests `gossip/http`: the health endpoints that a load balancer polls, and graceful shutdown.

import { once } from "node:events";
import { createServer } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { fileURLToPath } from "node:url";
import { healthHandler, readinessOf, shutDown } from "gossip/http";
import { expect, onTestFinished, test } from "vitest";
import { startNode } from "../../support/child.js";
import { startCluster, startPeer } from "../../support/peers.js";
import { needsPosix } from "../../support/platform.js";
import { testEach } from "../../support/test-sets.js";

const PACKAGE = fileURLToPath(new URL("../../..", import.meta.url));

async function serve(handler: ReturnType<typeof healthHandler>): Promise<string> {
  const server = createServer((request, response) => handler(request, response)).listen(0);
  await once(server, "listening");
  onTestFinished(() => void server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

test("/livez answers 200 even for a cordoned peer, and /readyz answers 503 once the peer is cordoned or stopped", async () => {
  const peer = await startPeer();
  const url = await serve(healthHandler(peer));
  const ask = async (path: string) => {
    const response = await fetch(`${url}${path}`);
    return [response.status, await response.json()];
  };
  expect(await ask("/livez")).toEqual([200, { status: "live" }]);
  expect(await ask("/readyz?verbose")).toEqual([200, { status: "ready" }]);
  void peer.cordon("new disks");
  const body = { status: "not ready", reason: "cordoned: new disks" };
  expect(await ask("/readyz")).toEqual([503, body]);
  expect(await ask("/livez")).toEqual([200, { status: "live" }]);
  expect(await ask("/")).toEqual([404, { status: "not found" }]);
  await peer.stop();
  expect(await ask("/readyz")).toMatchObject([503, { status: "not ready" }]);
});

test("a peer whose seeds do not answer is not ready, and the reason mentions the seeds", async () => {
  const peer = await startPeer({ seeds: ["127.0.0.1:1"] });
  expect(readinessOf(peer)).toEqual({
    isReady: false,
    reason: expect.stringContaining("seeds"),
  });
});

test('the survivor of a cluster with failureDetection: "immediate" stays ready on a fixed port', async () => {
  const options = { failureDetection: "immediate" } as const;
  const [seed, former] = [await startPeer(options), await startPeer(options)];
  await former.stop();
  const peer = await startPeer({ ...options, address: former.address, seeds: [seed.address] });
  await expect.poll(() => peer.health().stage).toBe("agreed");
  await seed.stop();
  await expect.poll(() => peer.health().isCutOff).toBe(true);
  expect(readinessOf(peer)).toEqual({ isReady: true });
});

test("healthHandler passes requests for other paths to the next handler", async () => {
  const [peer] = await startCluster(2);
  const handler = healthHandler(peer, { readyPath: "/healthy" });
  const server = createServer((request, response) => {
    handler(request, response, () => response.end("the application"));
  }).listen(0);
  await once(server, "listening");
  onTestFinished(() => void server.close());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  expect(await (await fetch(`${url}/readyz`)).text()).toBe("the application");
  expect((await fetch(`${url}/healthy`)).status).toBe(200);
});

const HANGING = `
  import { Peer } from "gossip";
  import { shutDownOnSignal } from "gossip/http";
  const peer = await Peer.start({ address: "127.0.0.1:0" });
  const onShutdown = () => {
    console.log("hangs");
    return new Promise(() => {});
  };
  const broken = { close() { throw new Error("was never open"); } };
  shutDownOnSignal(peer, { servers: [broken], noticeMs: 1, onShutdown });
  setInterval(() => {}, 1_000);
  console.log("started");
`;

test("with shutDownOnSignal, a second SIGTERM ends the process even if the shutdown for the first SIGTERM hangs", async () => {
  needsPosix("signals");
  const argv = ["--no-warnings", "--input-type=module", "--eval", HANGING];
  await using child = startNode(argv, { cwd: PACKAGE });
  expect(await child.lines.next()).toBe("started");
  child.kill("SIGTERM");
  expect(await child.lines.next()).toBe("hangs");
  await child.killAgain("SIGTERM");
  expect(await child.ended).toMatchObject({ code: null, signal: "SIGTERM", stderr: "" });
});

testEach({
  quick: [
    ["finishes the shutdown if the signal is re-sent once, synchronously", "repeat()", "down\n"],
    [
      "ends the process early if that listener is still registered",
      'pause(500).then(() => { process.on("SIGTERM", listener); repeat() })',
      "",
    ],
  ],
  slow: [
    [
      "finishes the shutdown if the signal is re-sent after an asynchronous clean-up",
      "pause(1).then(repeat)",
      "down\n",
    ],
    [
      "finishes the shutdown if the signal is re-sent from a 1 ms timer",
      "setTimeout(repeat, 1)",
      "down\n",
    ],
    [
      "ends the process early if the signal is re-sent from a 2 s watchdog timer",
      "setTimeout(repeat, 2_000)",
      "",
    ],
    [
      "ends the process early if the signal is re-sent twice",
      "repeat(); pause(500).then(repeat)",
      "",
    ],
    [
      "ends the process early if the signal is re-sent through an external kill command",
      'pause(500).then(() => execSync("kill " + process.pid))',
      "",
    ],
  ],
})(
  "when a framework's own SIGTERM listener re-sends the signal, shutDownOnSignal %s",
  async (_, listener, stdout) => {
    needsPosix("signals");
    const program = `
    import { execSync } from "node:child_process";
    import { setTimeout as pause } from "node:timers/promises";
    import { Peer } from "gossip";
    import { shutDownOnSignal } from "gossip/http";
    const repeat = () => process.kill(process.pid, "SIGTERM");
    process.once("SIGTERM", function listener() { ${listener} });
    const peer = Peer.start({ address: "127.0.0.1:0" });
    shutDownOnSignal(peer, { noticeMs: ${stdout ? 100 : 600_000}, onShutdown: () => console.log("down") });
    repeat();`;
    await using child = startNode(["--input-type=module", "--eval", program], { cwd: PACKAGE });
    expect(await child.ended).toMatchObject({ signal: "SIGTERM", stdout, stderr: "" });
  },
);

test("shutDown waits for the peer to start, cordons it, closes the servers, calls onShutdown and stops the peer, without exiting the process", async () => {
  const starting = startPeer();
  const steps: unknown[] = [];
  const close = (onClosed: () => void) => {
    steps.push("closed");
    onClosed();
  };
  const onShutdown = async () => void steps.push(readinessOf(await starting).reason);
  await shutDown(starting, { noticeMs: 0, servers: [{ close }], onShutdown });
  expect(steps).toEqual(["closed", "cordoned: it shuts down"]);
  await expect(starting.then((peer) => peer.store("a"))).rejects.toMatchObject({ code: "STOPPED" });
});

test("healthHandler answers /readyz with 503 while the peer is still starting", async () => {
  const url = await serve(healthHandler(new Promise(() => {})));
  expect((await fetch(`${url}/readyz`)).status).toBe(503);
});

const TWO_PEERS = `
  import { Peer } from "gossip";
  import { shutDownOnSignal } from "gossip/http";
  for (const forMs of [1, 300]) {
    const peer = await Peer.start({ address: "127.0.0.1:0" });
    const onShutdown = () => new Promise((resolve) => setTimeout(resolve, forMs)).then(() => console.log(forMs));
    shutDownOnSignal(peer, { noticeMs: 1, onShutdown });
  }
  process.kill(process.pid, "SIGTERM");
`;

test("a process that calls shutDownOnSignal for two peers exits only after both shutdowns have finished", async () => {
  needsPosix("signals");
  const argv = ["--no-warnings", "--input-type=module", "--eval", TWO_PEERS];
  await using child = startNode(argv, { cwd: PACKAGE });
  expect((await child.ended).stdout).toBe("1\n300\n");
});

testEach({
  quick: [["nobody", "", "down\n"]],
  slow: [["the program", `process.once("SIGINT", () => process.kill(process.pid, "SIGINT"))`, ""]],
})(
  "with shutDownOnSignal, SIGINT during peer.ready() ends the process without error output (other SIGINT listener: %s)",
  async (_, own, stdout) => {
    needsPosix("signals");
    const program = `
    import { Peer } from "gossip";
    import { shutDownOnSignal } from "gossip/http";
    const peer = await Peer.start({ address: "127.0.0.1:0", seeds: ["127.0.0.1:1"] });
    ${own};
    shutDownOnSignal(peer, { noticeMs: 1, onShutdown: () => console.log("down") });
    process.kill(process.pid, "SIGINT");
    await peer.ready();`;
    await using child = startNode(["--input-type=module", "--eval", program], { cwd: PACKAGE });
    expect(await child.ended).toMatchObject({ signal: "SIGINT", stdout, stderr: "" });
  },
);

const STAYING = `
  import { createServer } from "node:http";
  import { Peer } from "gossip";
  import { shutDownOnSignal } from "gossip/http";
  const peer = await Peer.start({ address: "127.0.0.1:0" });
  const server = createServer().on("upgrade", (_, socket) => socket.write("open"));
  const onShutdown = () => console.log("onShutdown");
  shutDownOnSignal(peer, { servers: [server], noticeMs: 1, timeoutMs: 600_000, onShutdown });
  process.on("SIGTERM", () => console.log("listeners", process.listenerCount("SIGTERM")));
  process.on("exit", () => console.log("exit"));
  if (process.argv[1] === "first") {
    // The kernel drops a signal to process 1 that has no handler.
    const { kill } = process;
    process.kill = (pid, signal) => process.listenerCount(signal) > 0 && kill(pid, signal);
  }
  setInterval(() => {}, 1_000);
  server.listen(0, "127.0.0.1", () => console.log(server.address().port));
`;

test.each([
  ["ordinary", { code: null, signal: "SIGTERM" }],
  ["first", { code: 143, signal: null }],
])(
  "shutDownOnSignal ends the process after shutdown despite another SIGTERM listener and an idle WebSocket, whether or not the process is PID 1 (%s process)",
  async (kind, end) => {
    needsPosix("signals");
    const argv = ["--no-warnings", "--input-type=module", "--eval", STAYING, kind];
    await using child = startNode(argv, { cwd: PACKAGE });
    const port = await child.lines.next();
    const socket = connect(Number(port), "127.0.0.1").on("error", () => {});
    socket.write("GET / HTTP/1.1\r\nhost: a\r\nconnection: upgrade\r\nupgrade: websocket\r\n\r\n");
    await once(socket, "data");
    child.kill("SIGTERM");
    expect(await child.ended).toMatchObject({
      ...end,
      stdout: `${port}\nlisteners 2\nonShutdown\nexit\n`,
    });
  },
);

const SERVER = `
  import { createServer } from "node:http";
  import { Peer } from "gossip";
  import { healthHandler, shutDownOnSignal } from "gossip/http";
  const peer = await Peer.start({ address: "127.0.0.1:0", seeds: [process.argv[1]] });
  await peer.ready();
  peer.handle("slow", {}, () => {
    console.log("working");
    return new Promise((resolve) => setTimeout(resolve, 500, "worked"));
  });
  const server = createServer((request, response) => {
    process.stdout.write("asked\\n");
    setTimeout(() => response.end("done"), 300);
  }).listen(0, "127.0.0.1", () => console.log(server.address().port));
  shutDownOnSignal(peer, { servers: [server], noticeMs: 100, onShutdown: () => console.log("the end") });
`;

test("on SIGTERM, shutDownOnSignal cordons the peer, finishes running requests, leaves the cluster, and ends the process with that signal", async () => {
  needsPosix("signals");
  const other = await startPeer();
  const argv = ["--no-warnings", "--input-type=module", "--eval", SERVER, other.address];
  await using child = startNode(argv, { cwd: PACKAGE });
  const seen: string[] = [];
  const watching = (async () => {
    for await (const { before, after } of other.watch({
      where: (m) => m.address !== other.address,
    })) {
      seen.push(after === undefined ? "gone" : after.phase);
      if (before !== undefined && after === undefined) return;
    }
  })();
  const port = await child.lines.next();
  await expect.poll(() => other.members().size).toBe(2);
  const address = [...other.members().keys()].find((each) => each !== other.address) ?? "";
  const worked = other.request(address, "slow");
  await child.lines.next((line) => line === "working");
  const answer = fetch(`http://127.0.0.1:${Number(port)}/`);
  await child.lines.next((line) => line === "asked");
  child.kill("SIGTERM");
  const { code, signal, stdout } = await child.ended;
  expect([code, signal]).toEqual([null, "SIGTERM"]);
  expect(await (await answer).text()).toBe("done");
  expect(await worked).toBe("worked");
  expect(stdout).toBe(`${port}\nworking\nasked\nthe end\n`);
  await watching;
  expect(seen.slice(-2)).toEqual(["cordoned", "gone"]);
});

const HIDDEN_SERVER = `
  import { once } from "node:events";
  import { createServer } from "node:http";
  import { Peer } from "gossip";
  import { shutDownOnSignal } from "gossip/http";
  const peer = await Peer.start({ address: "127.0.0.1:0", seeds: [process.argv[1]] });
  const orders = peer.store("orders", { whenFull: "refuse" });
  await orders.ready();
  await orders.set("ada", "tea");
  const server = createServer(async ({ url }, response) => {
    if (url === "/events") return response.writeHead(200, { "content-type": "text/event-stream" }).flushHeaders();
    if (url === "/later") return response.end("still open");
    console.log("asked");
    await once(process.stdin, "data");
    response.end(await orders.get("ada"));
  }).listen(0, "127.0.0.1", () => console.log(server.address().port));
  shutDownOnSignal(peer, { noticeMs: 1, timeoutMs: 600_000 });
`;

test("without the servers option, shutDownOnSignal lets a running HTTP request finish, and hands over the store's shards without waiting for that request", async () => {
  needsPosix("signals");
  const other = await startPeer();
  other.store("orders", { whenFull: "refuse" });
  const argv = ["--input-type=module", "--eval", HIDDEN_SERVER, other.address];
  await using child = startNode(argv, { cwd: PACKAGE });
  const url = `http://127.0.0.1:${await child.lines.next()}`;
  const stream = await fetch(`${url}/events`);
  const answer = fetch(url);
  await child.lines.next((line) => line === "asked");
  child.kill("SIGTERM");
  const [{ shards }] = other.storeStats();
  await expect.poll(() => other.storeStats()[0].own.heldShards).toBe(shards);
  const later = await fetch(`${url}/later`);
  expect([await later.text(), later.headers.get("connection")]).toEqual(["still open", "close"]);
  child.write("go on");
  expect(await (await answer).text()).toBe("tea");
  expect(await child.ended).toMatchObject({ signal: "SIGTERM" });
  await expect(stream.text()).rejects.toThrow();
});

test("repeated shutDownOnSignal calls share one listener per signal, and the onShutdown of each call runs unless it was removed", async () => {
  needsPosix("signals");
  const program = `
    import { Peer } from "gossip";
    import { shutDownOnSignal } from "gossip/http";
    const peer = await Peer.start({ address: "127.0.0.1:0" });
    for (let call = 0; call < 20; call++) {
      const remove = shutDownOnSignal(peer, { noticeMs: 1, onShutdown: () => console.log(call) });
      if (call === 0) remove();
    }
    console.log("listeners", process.listenerCount("SIGTERM"), process.listenerCount("SIGINT"));
    process.kill(process.pid, "SIGINT");`;
  await using child = startNode(["--input-type=module", "--eval", program], { cwd: PACKAGE });
  const { stdout, stderr } = await child.ended;
  const [listeners, ...calls] = stdout.trim().split("\n");
  expect([listeners, calls.length, stderr]).toEqual(["listeners 1 1", 19, ""]);
  expect(calls).not.toContain("0");
});

testEach({
  quick: [["the shared peer in development mode", "true", "await", "2\n"]],
  slow: [
    ["a promise of the shared peer in development mode", "true", "", "2\n"],
    ["the shared peer in production mode", "false", "await", "2\n1\n0\n"],
  ],
})(
  "for a sharedPeer(), a second shutDownOnSignal call replaces the first only in development mode (called with %s)",
  async (_, dev, wait, stdout) => {
    needsPosix("signals");
    const program = `
    import { sharedPeer } from "gossip";
    import { shutDownOnSignal } from "gossip/http";
    const options = { address: "127.0.0.1:0", dev: ${dev} };
    for (const call of ["0", "1", "2"])
      shutDownOnSignal(${wait} sharedPeer(options), { noticeMs: 0, onShutdown: () => console.log(call) });
    await sharedPeer(options);
    setInterval(() => {}, 1_000);
    process.kill(process.pid, "SIGTERM");`;
    await using child = startNode(["--input-type=module", "--eval", program], { cwd: PACKAGE });
    const ended = await child.ended;
    expect(ended.signal).toBe("SIGTERM");
    expect(ended.stdout.split("\n").sort()).toEqual(stdout.split("\n").sort());
  },
);

/** Runs `code` with a peer and a second copy of `gossip/http`, and then raises the signal. */
async function endOf(code: string, signal = "SIGTERM", env = {}) {
  needsPosix("signals");
  const program = `
    import { Peer } from "gossip";
    import { shutDown, shutDownOnSignal } from "gossip/http";
    import copy from "./dist/adapters/http.cjs";
    const peer = await Peer.start({ address: "127.0.0.1:0" });
    ${code};
    process.kill(process.pid, "${signal}");`;
  await using child = startNode(["--input-type=module", "--eval", program], { cwd: PACKAGE, env });
  return await child.ended;
}

testEach({
  quick: [['["SIGTERM", "SIGINT"]', "cordoned: it shuts down\n"]],
  slow: [
    ["undefined", "cordoned: it shuts down\n"],
    ['["SIGINT"]', ""],
  ],
})(
  "on SIGINT, calls of two copies make one shutdown, unless one is for SIGINT alone (signals: %s)",
  async (signals, stdout) => {
    const code = `
    if (copy.shutDownOnSignal === shutDownOnSignal) throw new Error("not a copy");
    shutDownOnSignal(peer, { noticeMs: 0, signals: ${signals} });
    copy.shutDownOnSignal(peer, { noticeMs: 200, onShutdown: () => console.log(copy.readinessOf(peer).reason) })`;
    expect(await endOf(code, "SIGINT")).toMatchObject({ signal: "SIGINT", stdout, stderr: "" });
  },
);

testEach({ quick: [["shutDown(peer, { noticeMs: 0 })"]], slow: [["peer.leave()"]] })(
  "onShutdown may await %s beside another call, and then exit without a warning",
  async (call) => {
    const code = `
      const options = { noticeMs: 0, timeoutMs: 600_000 };
      shutDownOnSignal(peer, options);
      shutDownOnSignal(peer, { ...options, onShutdown: () => ${call}.then(() => process.exit(7)) })`;
    expect(await endOf(code)).toMatchObject({ code: 7, stderr: "" });
  },
);

testEach({
  quick: [["shutDownOnSignal(peer); copy.shutDownOnSignal(peer)"]],
  slow: [['process.on("SIGTERM", () => shutDown(peer))']],
})("process.exit during a shutdown prints one line (%s)", async (calls) => {
  const { code, stderr } = await endOf(`${calls}; process.on("SIGTERM", () => process.exit(7))`);
  expect(stderr).toMatch(/^GossipWarning: process\.exit .* onShutdown.*\n$/);
  expect(code).toBe(7);
});

test("a crash during a shutdown is not blamed on process.exit", { tags: "slow" }, async () => {
  const { stderr } = await endOf('shutDownOnSignal(peer); process.on("SIGTERM", () => crash())');
  expect(stderr).toContain("crash is not defined");
  expect(stderr).not.toContain("GossipWarning");
});

/** A listener like signal-exit's, which raises the signal again only if no other listener is left. */
const TIDY = (signal) => `process.on("${signal}", function tidy() {
  if (process.listenerCount("${signal}") === 1) process.off("${signal}", tidy).kill(process.pid, "${signal}");
})`;

test("under PM2, SIGINT starts the shutdown although it has another listener", async () => {
  const code = `shutDownOnSignal(peer, { noticeMs: 0, onShutdown: () => console.log("down") }); ${TIDY("SIGINT")}`;
  expect(await endOf(code, "SIGINT", { pm_id: "0" })).toMatchObject({ stdout: "down\n" });
});

/** Starts a store's only holder, which does not call shutDownOnSignal, beside a member that could inherit its keys. */
async function startPlainHolder(code: string, env = {}) {
  needsPosix("signals");
  const other = await startPeer();
  const program = `
    import { Peer } from "gossip";
    const peer = await Peer.start({ address: "127.0.0.1:0", seeds: ["${other.address}"] });
    const sessions = peer.store("sessions");
    ${code};
    await sessions.set("ada", true);
    console.log(peer.address);
    while (true) await sessions.get("ada").then(() => new Promise(setImmediate));`;
  const child = startNode(["--input-type=module", "--eval", program], { cwd: PACKAGE, env });
  onTestFinished(() => child.stop());
  return { other, child, address: await child.lines.next() };
}

const REPEAT = 'peer.runtime.shutdown.onabort = () => process.kill(process.pid, "SIGTERM")';
const ON_SIGNAL =
  '(await import("gossip/http")).shutDownOnSignal(peer, { noticeMs: 200, timeoutMs: 0 })';

testEach({
  quick: [
    ["SIGINT", "no listener", ""],
    ["SIGTERM", "a listener that raises it again", TIDY("SIGTERM")],
    ["SIGTERM", "a launcher that repeats it", REPEAT],
    ["SIGTERM", "a launcher that repeats it, and shutDownOnSignal", `${REPEAT}; ${ON_SIGNAL}`],
  ],
  slow: [["SIGTERM", "no listener", ""]],
})("a holder leaves before it ends on %s with %s", async (signal, _, code) => {
  const { other, child } = await startPlainHolder(code);
  child.kill(signal);
  expect(await child.ended).toMatchObject({ signal, stderr: "" });
  expect(await other.store("sessions").get("ada")).toBe(true);
});

test("in production, a last holder without shutDownOnSignal waits for a successor", {
  tags: "slow",
}, async () => {
  const { other, child } = await startPlainHolder("", { NODE_ENV: "production" });
  child.kill("SIGTERM");
  await expect.poll(() => child.stderr).toContain("waits for a successor");
  const sessions = other.store("sessions");
  expect(await child.ended).toMatchObject({ signal: "SIGTERM" });
  expect(await sessions.get("ada")).toBe(true);
});

test.each(["once", "prependOnceListener"])(
  "a holder stops taking work on SIGTERM, and the program's own listener (%s) ends the process",
  async (method) => {
    const code = `process.${method}("SIGTERM", () => process.stdin.on("data", () => process.exit(7)))`;
    const { other, child, address } = await startPlainHolder(code);
    child.kill("SIGTERM");
    await other.waitFor((members) => members.get(address)?.phase === "cordoned");
    child.write("exit");
    expect(await child.ended).toMatchObject({ code: 7 });
  },
);

const soleHolder = (options: string) => `
  import { optionsFromEnv, Peer } from "gossip";
  import { shutDownOnSignal } from "gossip/http";
  const log = (_, message) => console.log(message);
  const logger = { debug() {}, info() {}, warn: log, error: log };
  const peer = await Peer.start({ ...optionsFromEnv(), address: "127.0.0.1:0", logger, ${options} });
  await peer.store("sessions").set("ada", true);
  shutDownOnSignal(peer, { noticeMs: 0, onShutdown: () => console.log("down") });
  process.kill(process.pid, "SIGTERM");`;
const SEEDS = 'seeds: ["127.0.0.1:1"], aloneAfterMs: 0';

function startSoleHolder(options: string) {
  needsPosix("signals");
  const argv = ["--input-type=module", "--eval", soleHolder(options)];
  return startNode(argv, { cwd: PACKAGE, env: { GOSSIP_GRACE_PERIOD: "1h" } });
}

test("a second signal ends a last holder's wait for a successor, and the shutdown goes on", async () => {
  await using child = startSoleHolder(SEEDS);
  await child.lines.next((line) => line.includes("waits for a successor"));
  await child.killAgain("SIGTERM");
  expect((await child.ended).stdout).toMatch(/^down$/m);
});

testEach({ quick: [["has no seeds", ""]], slow: [["is in development", `${SEEDS}, dev: true`]] })(
  "a last holder that %s waits for no successor",
  async (_, options) => {
    await using child = startSoleHolder(options);
    expect((await child.ended).stdout).toMatch(/^down$/m);
  },
);
