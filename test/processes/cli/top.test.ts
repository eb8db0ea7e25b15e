// Tests `gossip top` on a terminal that is simulated with pipes: what it draws, how it exits, and that it restores the
// terminal.

import { fileURLToPath } from "node:url";
import { stripVTControlCharacters } from "node:util";
import { describe, expect, test } from "vitest";
import { EventType, MemberStatus } from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { startNode } from "../../support/child.js";
import { eventually } from "../../support/eventually.js";
import { needsPosix } from "../../support/platform.js";
import { type ScriptedAdmin, serveAdmin } from "../../support/scripted-admin.js";
import { testEach } from "../../support/test-sets.js";

const MAIN = fileURLToPath(new URL("../../../dist/cli/main.js", import.meta.url));
const SHOWN_CURSOR = "\u001b[?25h";
const HIDDEN_CURSOR = "\u001b[?25l";

/** A preloaded module that makes the pipes look like a terminal, and reports changes of raw mode on standard error. */
const TERMINAL = `data:text/javascript,${encodeURIComponent(`
  const { stdin, stdout, stderr } = process;
  Object.assign(stdout, { isTTY: true, columns: 100, rows: 20 });
  stderr.isTTY = true;
  stdin.isTTY = true;
  stdin.setRawMode = (isRaw) => {
    process._rawDebug("raw " + isRaw);
    return stdin;
  };
`)}`;

function startTop(admin: ScriptedAdmin) {
  const flags = ["top", "--admin", admin.address, "--interval", "20ms"];
  return startNode(["--import", TERMINAL, MAIN, ...flags]);
}

describe("gossip top on a terminal", () => {
  testEach({
    quick: [["q", (child) => child.write("q")]],
    slow: [
      ["Ctrl-C", (child) => child.write("\u0003")],
      ["SIGTERM", (child) => child.kill("SIGTERM")],
    ],
  })(
    "`gossip top` redraws member changes until it receives %s, and then restores the terminal",
    async (key, end) => {
      if (key === "SIGTERM") needsPosix("signals");
      let status = MemberStatus.LIVE;
      const member = { address: "127.0.0.1:7947", info: { name: "b" } };
      await using admin = await serveAdmin({
        listMembers: () => ({ members: [{ ...member, status }] }),
        getStats: () => ({}),
        async *watchEvents() {
          yield { event: { type: EventType.JOINED, member } };
          await new Promise(() => {});
        },
      });
      await using child = startTop(admin);
      const drawn = (): string => stripVTControlCharacters(child.stdout);
      await eventually(() => expect(drawn()).toMatch(/127\.0\.0\.1:7947 +b +live/));
      await eventually(() => expect(drawn()).toMatch(/joined +127\.0\.0\.1:7947 \(b\)/));
      status = MemberStatus.SUSPECTED;
      await eventually(() => expect(drawn()).toMatch(/127\.0\.0\.1:7947 +b +suspected/));
      expect(child.stderr).toContain("raw true\n");
      expect(child.stderr).toContain(HIDDEN_CURSOR);
      expect(child.stderr).not.toContain(SHOWN_CURSOR);
      end(child);
      expect((await child.ended).code).toBe(0);
      const { stderr } = child;
      expect(stderr).toContain("raw false\n");
      expect(stderr.lastIndexOf(SHOWN_CURSOR)).toBeGreaterThan(stderr.lastIndexOf(HIDDEN_CURSOR));
    },
  );

  test("`gossip top` reports that the agent has stopped answering, and recovers when the agent returns", {
    tags: "slow",
  }, async () => {
    let admin = await serveAdmin({ listMembers: () => ({ counts: {} }), getStats: () => ({}) });
    await using child = startTop(admin);
    await eventually(() => expect(child.stdout).toContain("0 live"));
    await admin[Symbol.asyncDispose]();
    const address = admin.address;
    await eventually(() => expect(child.stdout).toContain(`no agent answers at ${address}`));
    const port = Number(address.split(":")[1]);
    admin = await serveAdmin(
      { listMembers: () => ({ counts: { live: 3 } }), getStats: () => ({}) },
      port,
    );
    await eventually(() => expect(child.stdout).toContain("3 live"));
    child.write("q");
    expect((await child.ended).code).toBe(0);
    await admin[Symbol.asyncDispose]();
  });
});
