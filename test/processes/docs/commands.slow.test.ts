// Runs example programs and commands from the documents, with fixed addresses replaced by free loopback ports.

import { execFile, spawn, spawnSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Readable } from "node:stream";
import { promisify } from "node:util";
import { transformSync } from "esbuild";
import { startAdmin } from "gossip/admin";
import { describe, expect, onTestFinished, test } from "vitest";
import { gossip, startGossip } from "../../support/command.js";
import { eventually } from "../../support/eventually.js";
import { testFolder } from "../../support/folder.js";
import { freePorts } from "../../support/hosts.js";
import { API_PAGES, blocksOf, DOCUMENTS } from "../../support/markdown.js";
import { startPeer } from "../../support/peers.js";

const BOUND_MS = 60_000;
const run = promisify(execFile);

/** Returns the lines, without comments, of the shell blocks that match `beginning`. */
function linesOf(document: string, beginning: RegExp): string[] {
  const blocks = blocksOf(document, "sh").filter((block) => beginning.test(block));
  expect(blocks).not.toEqual([]);
  const lines = blocks.flatMap((block) => block.replace(/ +#.*/g, "").split("\n"));
  return lines.filter((line) => line !== "");
}

/** Collects the output of a process that runs until the test ends. */
function follow(child: { stdout: Readable; kill(signal: "SIGKILL"): boolean }): () => string {
  onTestFinished(() => void child.kill("SIGKILL"));
  let output = "";
  child.stdout.on("data", (chunk) => {
    output += chunk;
  });
  return () => output;
}

async function runGossip(line: string, env: Record<string, string> = {}): Promise<void> {
  const argv = line.split(/ +/).slice(1);
  if (argv[0] === "agent") {
    const output = follow(startGossip(argv, { env }));
    await eventually(
      () => expect(output()).toMatch(argv.includes("--seed") ? /joined/ : /admin service on/),
      BOUND_MS,
    );
  } else if (argv[0] === "subscribe") {
    const output = follow(startGossip(argv, { env }));
    await eventually(async () => {
      await runGossip(`gossip publish ${argv[1]} 424242`, env);
      expect(output()).toContain("424242");
    }, BOUND_MS);
  } else {
    const { code, stdout, stderr } = await gossip(argv, { env });
    expect(code, [line, stdout, stderr].join("\n")).toBe(0);
  }
}

test("the example in docs/reference/command.md that starts an agent and sends it commands runs successfully", {
  timeout: 3 * BOUND_MS,
}, async () => {
  const ports = await freePorts(2);
  const shown = ["7946", "7980"];
  const here = (text: string) => text.replace(/79\d\d/g, (port) => `${ports[shown.indexOf(port)]}`);
  const env = {
    GOSSIP_LISTEN: here("127.0.0.1:7946"),
    GOSSIP_ADMIN: here("127.0.0.1:7980"),
    GOSSIP_HANDLERS: "cache-size=echo 1",
  };
  for (const line of linesOf("docs/reference/command.md", /^gossip agent --name /))
    await runGossip(here(line), env);
});

describe.each(DOCUMENTS.filter((document) => programsOf(document).length > 0))("%s", (document) => {
  test.each(programsOf(document))(
    "example program number %# on a documentation page runs to completion and writes nothing to stderr",
    { timeout: 3 * BOUND_MS },
    async (block) => {
      const { code } = transformSync(block, { loader: "ts" });
      const argv = ["--input-type=module", "--eval", code];
      const options = { cwd: import.meta.dirname, timeout: 2 * BOUND_MS };
      expect((await run(process.execPath, argv, options)).stderr).toBe("");
    },
  );
});

/**
 * Returns the document's `ts` blocks that this file runs: those that call `leave()` or create a `Simulator`, and need
 * no fixed port or external service.
 */
function programsOf(document: string): string[] {
  if (API_PAGES.includes(document)) return [];
  return blocksOf(document, "ts").filter(
    (block) =>
      /\.leave\(\)|new Simulator/.test(block) && !/:\d{4}\b|postgres|kubernetes/.test(block),
  );
}

test("the admin service accepts every curl example in docs/reference/admin-api.md", {
  timeout: BOUND_MS,
}, async () => {
  const peer = await startPeer();
  const live = await startPeer({ seeds: [peer.address] });
  const dead = await startPeer({ seeds: [peer.address] });
  peer.store("carts");
  live.handle("reindex", {}, () => "done");
  await peer.waitFor((members) => members.size === 3);
  await dead.leave();
  await peer.waitFor((members) => members.size === 2);
  await using admin = await startAdmin(peer, { address: "127.0.0.1:0", hasStoreAccess: true });
  const lines = linesOf("docs/reference/admin-api.md", /^(curl|call)/).map((line) => {
    const member = line.includes("Forget") ? dead : live;
    return line.replace(/[\w.-]+:79\d\d/g, (shown) =>
      shown.endsWith(":7980") ? admin.address : member.address,
    );
  });
  const functions = lines.filter((line) => line.includes("() {"));
  const env = { PATH: process.env["PATH"], CURL_HOME: testFolder() };
  writeFileSync(join(env.CURL_HOME, ".curlrc"), "include\n");
  const calls = lines.filter((one) => !functions.includes(one));
  calls.sort((a, b) => Number(a.includes("Leave")) - Number(b.includes("Leave")));
  let polled = (): string => "";
  for (const call of calls) {
    const line = call.replace(
      "<the id of the request>",
      /"id":"([^"]+)"/.exec(polled())?.[1] ?? "",
    );
    const output = follow(spawn("sh", ["-c", [...functions, line].join("\n")], { env }));
    if (line.includes("PollRequests")) {
      polled = output;
      await eventually(() => {
        void live.request(peer.address, "cache-size");
        expect(output()).toMatch(/"id":"[^"]+"/);
      });
    }
    await eventually(() => {
      // Trigger an event, because curl prints a stream's response headers only when the first event arrives.
      void live.update({ name: randomUUID() });
      expect(output(), line).toMatch(/^HTTP\/1.1 200 /);
    });
  }
  await admin.left;
});

// Skipped without Python, so that the test suite needs only Node. `.ci/install` installs Python.
test.skipIf(spawnSync("python3", ["--version"]).error !== undefined)(
  "the Python example can publish, subscribe, send a request to all members and answer that request through an agent's admin API",
  async () => {
    const peer = await startPeer();
    await using admin = await startAdmin(peer, { address: "127.0.0.1:0" });
    const argv = ["examples/beside-an-agent.py", `http://${admin.address}`];
    const { stdout } = await run("python3", argv, { env: { PATH: process.env["PATH"] } });
    expect(stdout).toBe(`{'json': {'release': 7}}\n${peer.address} {'json': 42}\n`);
  },
);
