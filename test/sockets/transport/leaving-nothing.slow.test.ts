// Checks that after `await close()` a transport leaves no timer, socket or pending call behind, whatever state its
// connections were in.

import { once } from "node:events";
import { connect } from "node:tls";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";
import { DEFAULT_LIMITS } from "../../../src/base/core/limits.js";
import { GrpcTransport } from "../../../src/transport/grpc/grpc-transport.js";
import { TransportTls } from "../../../src/transport/tls/transport-tls.js";
import { TestAuthority } from "../../support/certificates.js";
import { fork } from "../../support/child.js";
import { eventually } from "../../support/eventually.js";
import { startFullHost, startSilentHost, unusedAddress } from "../../support/hosts.js";
import { closedAtEnd, echo, listenWith, neverRespond, newTransport } from "./calling.js";
import { Http2Caller } from "./http2-caller.js";
import type { Report, Task } from "./leaving-nothing.js";
import { RawCaller } from "./raw-caller.js";

const SCRIPT = fileURLToPath(new URL("leaving-nothing.ts", import.meta.url));
const ROOT = fileURLToPath(new URL("../../..", import.meta.url));

/** Runs the script until it exits by itself. */
async function run(task: Task, onListening: (address: string) => Promise<void>): Promise<Report> {
  await using child = fork<Report>(SCRIPT, [], {
    cwd: ROOT,
    env: { TSX_TSCONFIG_PATH: "tsconfig.json" },
  });
  const reports: Report[] = [];
  child.messages.each((report) => {
    reports.push(report);
    if (report.type === "listening") {
      void onListening(report.address).then(() => child.send("connected"));
    }
  });
  child.send(task);
  expect((await child.ended).code).toBe(0);
  return reports.at(-1) ?? expect.fail("no report");
}

test("a closed gRPC transport leaves no timer, socket or pending call behind", async () => {
  const address = await listenWith(newTransport(), echo);
  const mute = await listenWith(newTransport(), neverRespond);
  const silent = await startSilentHost();
  const addresses = [address, mute, silent.address, await startFullHost(), await unusedAddress()];

  const report = await run({ addresses }, async (listening) => {
    await RawCaller.connect(listening);
    const caller = new Http2Caller(listening);
    caller.begin().send("half of it");
    caller.begin().end();
    await eventually(() => expect(caller.session.remoteSettings.maxConcurrentStreams).toBe(100));
  });
  expect(report).toEqual({
    type: "done",
    rounds: 2 + 14 + 28 + 14 + 1,
    leftovers: [],
    pendingCalls: 0,
  });
}, 60_000);

test("a closed gRPC transport with TLS leaves no timer, socket or pending call behind", async () => {
  const material = await (await TestAuthority.make()).issue();
  const secure = () => {
    return closedAtEnd(new GrpcTransport(DEFAULT_LIMITS, { tls: new TransportTls(material) }));
  };
  const address = await listenWith(secure(), echo);
  const mute = await listenWith(secure(), neverRespond);
  const plain = await listenWith(newTransport(), echo);
  const { address: silent } = await startSilentHost();
  const addresses = [address, mute, plain, silent, await startFullHost(), await unusedAddress()];

  const task: Task = { addresses, tls: material };
  const report = await run(task, async (listening) => {
    await RawCaller.connect(listening);
    const { port } = new URL(`tcp://${listening}`);
    const caller = connect({ host: "127.0.0.1", port: Number(port), ...material });
    caller.on("error", () => {});
    await once(caller, "secureConnect");
  });
  expect(report).toEqual({
    type: "done",
    rounds: 2 + 14 + 28 + 14 + 1,
    leftovers: [],
    pendingCalls: 0,
  });
}, 120_000);
