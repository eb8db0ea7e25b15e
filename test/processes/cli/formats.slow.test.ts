// Tests the output formats of the commands that query an agent.

import { afterAll, beforeAll, expect, test } from "vitest";
import { MemberStatus } from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { gossip } from "../../support/command.js";
import { type ScriptedAdmin, serveAdmin } from "../../support/scripted-admin.js";

const MEMBERS = [
  { address: "127.0.0.1:7946", info: { name: "a, b" }, status: MemberStatus.LIVE },
  { address: "127.0.0.1:7947", info: { name: "=1+1" }, status: MemberStatus.FAILED },
];

let admin: ScriptedAdmin;
beforeAll(async () => {
  admin = await serveAdmin({
    listMembers: () => ({ members: MEMBERS, counts: { live: 1, failed: 1 } }),
    getStats: () => ({ figures: { links: 2 } }),
    async *watchEvents() {
      yield { cursor: "1", event: { reason: "one" } };
      yield { cursor: "2", event: { reason: "two" } };
    },
  });
});
afterAll(async () => await admin[Symbol.asyncDispose]());

async function linesOf(...argv: readonly string[]): Promise<string[]> {
  const ended = await gossip([...argv, "--admin", admin.address]);
  expect(ended).toMatchObject({ code: 0, stderr: "" });
  return ended.stdout.trimEnd().split("\n");
}

test("the CLI's CSV output has a row for each member, and escapes text that a spreadsheet would run as a formula", async () => {
  const [head, ...rows] = await linesOf("members", "--format", "csv");
  expect(head).toMatch(/^address,info\.name,info\.metadata,status,/);
  expect(rows).toEqual([
    expect.stringMatching(/^127\.0\.0\.1:7946,"a, b",\{\},live,/),
    expect.stringMatching(/^127\.0\.0\.1:7947,'=1\+1,\{\},failed,/),
  ]);
  expect(await linesOf("stats", "--format", "csv")).toEqual(["name,value", "links,2"]);
});

test("the CLI's CSV output escapes a spreadsheet formula even when it follows a semicolon, a tab or a newline inside a value", async () => {
  const metadata = { note: { kind: { case: "text", value: "a;@SUM(1)" } } } as const;
  const members = ["a;=1+1", 'a;"+1', "a\t-1", "a\n=1", " =1"].map((name) => ({
    info: { name, metadata },
  }));
  await using other = await serveAdmin({ listMembers: () => ({ members }) });
  const { stdout } = await gossip(["members", "--format", "csv", "--admin", other.address]);
  expect(stdout).toContain("a;'=1+1");
  expect(stdout.split(/[,;\t\n]/).filter((cell) => /^[\s"]*[-=+@]/.test(cell))).toEqual([]);
});

test("`gossip events --format csv` prints its header only once for a stream of events", async () => {
  const lines = await linesOf("events", "--format", "csv", "--count", "2");
  expect(lines.map((line) => line.split(",").at(-1))).toEqual(["cursor", "1", "2"]);
});

test("the CLI's JSONL output has one line for each member or statistic", async () => {
  const members = await linesOf("members", "--format", "jsonl");
  const names = members.map((line) => (JSON.parse(line) as (typeof MEMBERS)[0]).info.name);
  expect(names).toEqual(["a, b", "=1+1"]);
  expect(await linesOf("stats", "--format", "jsonl")).toEqual(['{"name":"links","value":2}']);
});

test("`gossip members --no-header` prints only the rows", async () => {
  expect(await linesOf("members", "--no-header")).toEqual([
    expect.stringMatching(/^127\.0\.0\.1:7946 +a, b +live/),
    expect.stringMatching(/^127\.0\.0\.1:7947 +=1\+1 +failed/),
  ]);
  expect(await linesOf("members", "--no-header", "--format", "csv")).toHaveLength(2);
});

test("`gossip members` succeeds when no member matches, but exits with code 1 if --require-match is given", async () => {
  await using none = await serveAdmin({ listMembers: () => ({ counts: { live: 2 } }) });
  const list = async (...flags: readonly string[]) =>
    await gossip(["members", "--where", "role=api", "--admin", none.address, ...flags]);
  expect(await list()).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(/0 picked, of 2 live\nKeys and values have to match.*\n$/),
  });
  const json = await list("--require-match", "--json");
  expect(json).toMatchObject({ code: 1, stderr: "gossip: there is no such member\n" });
  expect(JSON.parse(json.stdout)).toMatchObject({ members: [] });
});

test.each([
  [["members", "--where", "role ~ x"], 'at character 6 of "role ~ x"'],
  [["ask", "size", "--where", "role="], "where:"],
  [["owner", "key", "--where", "(role"], "where:"],
  [["members", "--watch", "--format", "csv"], "--watch has no columns"],
  [["members", "--watch", "--require-match"], "--watch waits for matches"],
  [["top", "--format", "csv"], "gossip top has no columns"],
])("the CLI rejects the arguments %j with exit code 2", async (argv, fault) => {
  const { code, stderr } = await gossip([...argv, "--admin", admin.address]);
  expect(code).toBe(2);
  expect(stderr).toContain(fault);
});
