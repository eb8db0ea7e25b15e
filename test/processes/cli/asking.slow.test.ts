// Tests the commands that query an agent: the requests that they send, their output, and their exit codes.

import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { timestampFromMs } from "@bufbuild/protobuf/wkt";
import { describe, expect, test } from "vitest";
import {
  type AskRequest,
  Dialect,
  EventType,
  type ForgetRequest,
  type JoinRequest,
  type ListMembersRequest,
  MemberStatus,
  type SetInfoRequest,
  type WatchEventsRequest,
  type WatchMembersRequest,
} from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { gossip, startGossip } from "../../support/command.js";
import { testFolder } from "../../support/folder.js";
import { type ScriptedAdmin, serveAdmin } from "../../support/scripted-admin.js";

const SELF = {
  address: "127.0.0.1:7946",
  info: { name: "a", metadata: { zone: { kind: { case: "text" as const, value: "eu" } } } },
  status: MemberStatus.LIVE,
  isSelf: true,
  dialect: Dialect.NATIVE,
};
const OTHER = {
  address: "127.0.0.1:7947",
  info: { name: "b\u001b[2J" },
  status: MemberStatus.FAILED,
  dialect: Dialect.SEED,
  roundTrip: { seconds: 0n, nanos: 1_250_000 },
};
const COUNTS = { live: 1, suspected: 0, failed: 1, left: 0 };

function askAt(admin: ScriptedAdmin, ...argv: string[]) {
  return gossip([...argv, "--admin", admin.address]);
}

describe("gossip members", () => {
  test("`gossip members` prints a table, and escapes terminal control characters in a member's name", async () => {
    await using admin = await serveAdmin({
      listMembers: () => ({ members: [SELF, OTHER], counts: COUNTS }),
    });
    const { code, stdout, stderr } = await askAt(admin, "members");
    expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
    expect(stdout).toMatch(/^127\.0\.0\.1:7946 \* +a +live .* zone=eu$/m);
    expect(stdout).toMatch(/^127\.0\.0\.1:7947 +b\\u001b\[2J +failed +- /m);
    expect(stdout).toContain("\n1 live, 1 failed\n");
  });

  test("`gossip members` sends --status and --filter to the agent, and with --json prints the members and their counts", async () => {
    const requests: ListMembersRequest[] = [];
    await using admin = await serveAdmin({
      listMembers(request) {
        requests.push(request);
        return { members: [OTHER], counts: COUNTS };
      },
    });
    const flags = ["--json", "--status", "failed", "left", "--filter", "b"];
    const { code, stdout } = await askAt(admin, "members", ...flags);
    expect(code).toBe(0);
    expect(requests).toMatchObject([
      { statuses: [MemberStatus.FAILED, MemberStatus.LEFT], contains: "b" },
    ]);
    expect(JSON.parse(stdout)).toMatchObject({
      members: [{ address: OTHER.address, status: "failed", isSelf: false }],
      counts: { live: 1, failed: 1 },
    });
  });

  test("`gossip members --watch` prints the member list and then one line for each change", async () => {
    await using admin = await serveAdmin({
      async *watchMembers() {
        yield { kind: { case: "snapshot", value: { members: [SELF], first: true } } };
        yield { kind: { case: "snapshot", value: { members: [OTHER], last: true } } };
        // This change leaves every displayed field the same, as a new round-trip time would, so the command must print
        // no line for it.
        yield { kind: { case: "changes", value: { members: [SELF] } } };
        const suspected = { ...SELF, status: MemberStatus.SUSPECTED };
        yield {
          kind: { case: "changes", value: { members: [suspected], removed: [OTHER.address] } },
        };
      },
    });
    const { code, stdout } = await askAt(admin, "members", "--watch");
    expect(code).toBe(0);
    const [head, self, other, change, removed] = stdout.split("\n");
    expect(head).toMatch(/^ADDRESS /);
    expect([self, other]).toEqual([
      expect.stringContaining(SELF.address),
      expect.stringContaining(OTHER.address),
    ]);
    expect(change).toMatch(/suspected +127\.0\.0\.1:7946 \(a\) zone=eu$/);
    expect(removed).toMatch(/forgotten +127\.0\.0\.1:7947$/);
    const json = await askAt(admin, "members", "--watch", "--json");
    expect(
      json.stdout
        .trim()
        .split("\n")
        .map((line) => Object.keys(JSON.parse(line))),
    ).toEqual([
      ["snapshot", "cursor"],
      ["snapshot", "cursor"],
      ["changes", "cursor"],
      ["changes", "cursor"],
    ]);
  });

  test("`gossip members --watch` sends its filters to the agent, and reports a member that stops matching them", async () => {
    const asked: WatchMembersRequest[] = [];
    await using admin = await serveAdmin({
      async *watchMembers(request) {
        asked.push(request);
        yield { kind: { case: "changes", value: { members: [], removed: [OTHER.address] } } };
      },
    });
    const flags = ["--watch", "--where", "role=api", "--status", "live"];
    const { stdout } = await askAt(admin, "members", ...flags);
    expect(asked).toMatchObject([{ where: "role=api", statuses: [MemberStatus.LIVE] }]);
    expect(stdout).toMatch(/no match +127\.0\.0\.1:7947$/m);
  });
});

describe("gossip info", () => {
  test("`gossip info get` prints the agent's name and all metadata, or only the value of the given key", async () => {
    await using admin = await serveAdmin({ getInfo: () => SELF });
    const all = await askAt(admin, "info", "get");
    expect(all.stdout).toMatch(/^name: a\nKEY +VALUE\nzone +eu\n$/);
    expect(await askAt(admin, "info", "get", "zone")).toMatchObject({ code: 0, stdout: "eu\n" });
    expect(await askAt(admin, "info", "get", "role")).toEqual({
      code: 1,
      stdout: "",
      stderr: `gossip: ${SELF.address} has no metadata "role": gossip info get shows what it has\n`,
    });
  });

  test("`gossip info set` and `gossip info unset` send only the given metadata keys to the agent", async () => {
    const requests: SetInfoRequest[] = [];
    await using admin = await serveAdmin({
      setInfo(request) {
        requests.push(request);
        return { info: SELF.info };
      },
    });
    const set = await askAt(admin, "info", "set", "zone=eu", "url=http://x?a=b", "--name", "a");
    expect(set).toMatchObject({ code: 0, stderr: "" });
    await askAt(admin, "info", "unset", "role", "zone");
    expect(requests).toMatchObject([
      {
        name: "a",
        metadata: {
          zone: { kind: { case: "text", value: "eu" } },
          url: { kind: { case: "text", value: "http://x?a=b" } },
        },
        removedKeys: [],
      },
      { metadata: {}, removedKeys: ["role", "zone"] },
    ]);
    expect(requests[1]?.name).toBeUndefined();
  });

  test("`gossip info set` fails if it is given neither a key nor --name", async () => {
    const { code, stderr } = await gossip(["info", "set"]);
    expect({ code, stderr }).toEqual({
      code: 2,
      stderr: "gossip: there is nothing to set: give key=value, or --name\n",
    });
  });
});

describe("gossip join", () => {
  test("`gossip join` succeeds if one of the seeds answered, and fails if none did", async () => {
    const requests: JoinRequest[] = [];
    let answered = true;
    await using admin = await serveAdmin({
      join(request) {
        requests.push(request);
        return {
          outcomes: [
            { address: "10.0.0.6:7946", answered },
            { address: "10.0.0.7:7946", reason: "refused" },
          ],
        };
      },
    });
    const some = await askAt(admin, "join", "10.0.0.6:7946", "10.0.0.7:7946");
    expect(some).toMatchObject({ code: 0, stderr: "" });
    expect(some.stdout).toMatch(/^10\.0\.0\.6:7946 +answered\n10\.0\.0\.7:7946 +failed +refused$/m);
    expect(requests).toMatchObject([{ addresses: ["10.0.0.6:7946", "10.0.0.7:7946"] }]);
    answered = false;
    const none = await askAt(admin, "join", "10.0.0.6:7946", "10.0.0.7:7946");
    expect(none.code).toBe(1);
    expect(none.stderr).toMatch(/^gossip: none of the seeds answered: .+\n$/);
  });
});

describe("a member as a command's argument", () => {
  test("`gossip forget` accepts a member's name instead of its address, if the name is unique", async () => {
    const forgotten: ForgetRequest[] = [];
    await using admin = await serveAdmin({
      listMembers: ({ contains }) => ({
        members: [
          { ...OTHER, info: { name: "b" } },
          { ...OTHER, address: "127.0.0.1:1", info: { name: contains === "twin" ? "twin" : "bb" } },
          { ...OTHER, address: "127.0.0.1:2", info: { name: "twin" } },
        ],
      }),
      forget(request) {
        forgotten.push(request);
        return {};
      },
    });
    expect(await askAt(admin, "forget", "b")).toMatchObject({
      code: 0,
      stdout: `${OTHER.address} is forgotten\n`,
    });
    expect(await askAt(admin, "forget", "127.0.0.1:9")).toMatchObject({ code: 0 });
    expect(forgotten.map(({ address }) => address)).toEqual([OTHER.address, "127.0.0.1:9"]);
    expect(await askAt(admin, "forget", "c")).toMatchObject({
      code: 4,
      stderr: `gossip: no member has the name or address "c": gossip members lists them\n`,
    });
    const twin = await askAt(admin, "forget", "twin");
    expect(twin.code).toBe(4);
    expect(twin.stderr).toContain("give the address, one of 127.0.0.1:1, 127.0.0.1:2");
    expect(forgotten).toHaveLength(2);
  });

  test("`gossip explain` picks the live member and `gossip forget` picks the failed member when the two members share a name", async () => {
    const asked: string[] = [];
    await using admin = await serveAdmin({
      listMembers: () => ({
        members: [
          { ...OTHER, info: { name: "b" }, status: MemberStatus.FAILED },
          { ...OTHER, address: "127.0.0.1:1", info: { name: "b" }, status: MemberStatus.LIVE },
        ],
      }),
      explain({ address }) {
        asked.push(`explain ${address}`);
        return {};
      },
      forget({ address }) {
        asked.push(`forget ${address}`);
        return {};
      },
    });
    expect(await askAt(admin, "explain", "b")).toMatchObject({ code: 0 });
    expect(await askAt(admin, "forget", "b")).toMatchObject({ code: 0 });
    expect(asked).toEqual(["explain 127.0.0.1:1", `forget ${OTHER.address}`]);
  });

  test("`gossip explain` prints the member's status, watchers and history", async () => {
    await using admin = await serveAdmin({
      explain: () => ({
        member: OTHER,
        steps: [{ at: timestampFromMs(Date.UTC(2026, 0, 2, 3, 4, 5, 6)), text: "was silent" }],
        watchers: [SELF.address],
      }),
    });
    const { code, stdout } = await askAt(admin, "explain", OTHER.address);
    expect(code).toBe(0);
    expect(stdout).toMatch(/^status +failed$/m);
    expect(stdout).toMatch(/^protocol +legacy$/m);
    expect(stdout).toMatch(/^watched by +127\.0\.0\.1:7946$/m);
    expect(stdout).toContain("\n03:04:05.006  was silent\n");
  });

  test("`gossip rtt` prints the links of the agent, or of the given member", async () => {
    const asked: string[] = [];
    await using admin = await serveAdmin({
      listLinks({ address }) {
        asked.push(address);
        const link = { address: OTHER.address, neighbour: true, roundTrip: OTHER.roundTrip };
        return { address: SELF.address, links: [link] };
      },
    });
    const { stdout } = await askAt(admin, "rtt");
    expect(stdout).toMatch(/^127\.0\.0\.1:7947 +1\.3 ms +- +them +yes$/m);
    const other = await askAt(admin, "rtt", OTHER.address, "--json");
    expect(JSON.parse(other.stdout)).toMatchObject({ links: [{ neighbour: true }] });
    expect(asked).toEqual(["", OTHER.address]);
  });
});

describe("gossip events", () => {
  test("`gossip events` exits after --count events, and sends --since, --last and --no-follow to the agent", async () => {
    const requests: WatchEventsRequest[] = [];
    await using admin = await serveAdmin({
      async *watchEvents(request) {
        requests.push(request);
        const at = timestampFromMs(0);
        yield { event: { type: EventType.FAILED, at, member: OTHER, reason: "silent" } };
        yield { event: { type: EventType.DROPPED, at, dropped: 3 } };
        yield { event: { type: EventType.LEFT, at, member: OTHER } };
        await new Promise(() => {});
      },
    });
    const { code, stdout } = await askAt(
      admin,
      "events",
      "--count",
      "2",
      "--since",
      "boot.7",
      "--last",
      "9",
      "--no-follow",
    );
    expect(code).toBe(0);
    expect(stdout.split("\n")).toEqual([
      "00:00:00.000  failed     127.0.0.1:7947 (b\\u001b[2J) silent",
      "00:00:00.000  dropped    3 events, since they came faster than they were read",
      "",
    ]);
    expect(requests).toMatchObject([{ cursor: "boot.7", latest: 9, pastOnly: true }]);
  });
});

describe("a command that follows a stream", () => {
  test.each([
    ["events", "SIGINT"],
    ["members", "SIGTERM"],
  ] as const)(
    "`gossip %s` exits with code 0 when it receives %s while it is streaming changes",
    async (name, signal) => {
      await using admin = await serveAdmin({
        async *watchMembers() {
          yield { kind: { case: "snapshot", value: { members: [], first: true, last: true } } };
          await new Promise(() => {});
        },
        async *watchEvents() {
          yield { event: { type: EventType.LEFT, member: OTHER } };
          await new Promise(() => {});
        },
      });
      const flags = name === "members" ? ["--watch"] : [];
      const child = startGossip([name, ...flags, "--admin", admin.address]);
      await once(child.stdout, "data");
      child.kill(signal);
      expect(await once(child, "exit")).toEqual([0, null]);
    },
  );

  test("`gossip events` exits with code 0 when the reader of its output closes the pipe", async () => {
    await using admin = await serveAdmin({
      async *watchEvents() {
        for (;;) {
          yield { event: { type: EventType.LEFT, member: OTHER } };
          await new Promise((resolve) => setTimeout(resolve, 1));
        }
      },
    });
    const child = startGossip(["events", "--admin", admin.address]);
    await once(child.stdout, "data");
    child.stdout.destroy();
    expect(await once(child, "exit")).toEqual([0, null]);
  });

  test("`gossip events` prints an error and exits with code 3 when the agent disconnects", async () => {
    const admin = await serveAdmin({
      async *watchEvents() {
        yield { event: { type: EventType.LEFT, member: OTHER } };
        await new Promise(() => {});
      },
    });
    const child = startGossip(["events", "--admin", admin.address]);
    const stderr = text(child.stderr);
    await once(child.stdout, "data");
    const ended = once(child, "exit");
    await admin[Symbol.asyncDispose]();
    expect(await ended).toEqual([3, null]);
    expect(await stderr).toMatch(/^gossip: the agent at \S+ went away: .*\n$/);
  });
});

describe("gossip leave and gossip stats", () => {
  test("`gossip leave` prints a confirmation, and `gossip stats` prints the statistics that match --filter", async () => {
    await using admin = await serveAdmin({
      leave: () => ({}),
      getStats: () => ({ figures: { "rejected.bad": 2, links: 3 } }),
    });
    expect(await askAt(admin, "leave")).toMatchObject({
      code: 0,
      stdout: `the agent at ${admin.address} has left the cluster\n`,
    });
    expect((await askAt(admin, "stats")).stdout).toMatch(/^links +3\nrejected\.bad +2$/m);
    const some = await askAt(admin, "stats", "--filter", "rejected", "--json");
    expect(JSON.parse(some.stdout)).toEqual({ figures: { "rejected.bad": 2 } });
  });
});

describe("gossip top without a terminal", () => {
  test("without a terminal, `gossip top` prints one snapshot, with a failed member listed before a live member", async () => {
    await using admin = await serveAdmin({
      getHealth: () => ({ address: SELF.address, version: "1.2.3", score: 2 }),
      listMembers: () => ({ members: [SELF, OTHER], counts: COUNTS }),
      getStats: () => ({ figures: { links: 7 } }),
    });
    const { code, stdout } = await askAt(admin, "top");
    expect(code).toBe(0);
    const [first, second, , , ...rows] = stdout.split("\n");
    expect(first).toMatch(/^127\.0\.0\.1:7946 +gossip 1\.2\.3 .* NOT JOINED$/);
    expect(second).toMatch(/^1 live, 1 failed +7 links +local health 2 of 8 /);
    expect(rows.slice(0, 2).map((row) => row.split(" ")[0])).toEqual([OTHER.address, SELF.address]);
    const json = await askAt(admin, "top", "--once", "--json");
    expect(JSON.parse(json.stdout)).toMatchObject({ health: { score: 2 }, list: { counts: {} } });
  });
});

describe("gossip request", () => {
  const answer = { kind: { case: "data" as const, value: Buffer.from("raw\u0000") } };

  test("`gossip request` sends a JSON object as JSON, and sends plain text, an unsafe integer or a --raw value as bytes, from its argument or a file", async () => {
    const kinds: unknown[] = [];
    await using admin = await serveAdmin({
      request({ value }) {
        kinds.push(value?.kind.case === "data" ? Buffer.from(value.kind.value).toString() : "JSON");
        return { reply: { from: OTHER.address, outcome: { case: "answer", value: answer } } };
      },
    });
    const file = join(testFolder(), "value");
    writeFileSync(file, "from a file");
    const request = (...argv: string[]) => askAt(admin, "request", OTHER.address, "task", ...argv);
    const values = [['{"a": 1}'], ["text"], ["[1]", "--raw"], ["12345678901234567890"]];
    for (const argv of [...values, ["--file", file]]) {
      expect(await request(...argv)).toEqual({ code: 0, stdout: "raw\u0000", stderr: "" });
    }
    expect(kinds).toEqual(["JSON", "text", "[1]", "12345678901234567890", "from a file"]);
    expect((await request("both", "--file", file)).code).toBe(2);
  });
});

describe("gossip ask", () => {
  test("`gossip ask` prints a line for each member, and exits with code 1 if a member did not answer", async () => {
    const requests: AskRequest[] = [];
    await using admin = await serveAdmin({
      async *ask(request) {
        requests.push(request);
        const json = { kind: { case: "stringValue" as const, value: "well\u001b" } };
        const value = { kind: { case: "json" as const, value: json } };
        yield { reply: { from: SELF.address, outcome: { case: "answer", value } } };
        const failure = { reason: "timed-out", message: "too late" };
        yield { reply: { from: OTHER.address, outcome: { case: "failure", value: failure } } };
      },
    });
    const { code, stdout, stderr } = await askAt(admin, "ask", "size", "--where", "role=api");
    expect(requests).toMatchObject([{ name: "size", where: "role=api" }]);
    expect(stdout).toBe(`${SELF.address}  well\\u001b\n${OTHER.address}  timed-out: too late\n`);
    expect({ code, stderr }).toEqual({
      code: 1,
      stderr: "gossip: 1 of 2 members did not answer\n",
    });
  });

  test("`gossip ask` fails if no member matches --where", async () => {
    await using admin = await serveAdmin({ async *ask() {} });
    const { code, stderr } = await askAt(admin, "ask", "size", "--where", "role!=api");
    expect({ code, stderr }).toEqual({
      code: 1,
      stderr: 'gossip: nobody was asked: no live member matches "role!=api"\n',
    });
  });
});

test("`gossip publish` sends a value, and `gossip subscribe` prints messages and reports missed messages", async () => {
  await using admin = await serveAdmin({
    publish: ({ topic, value }) => ({ id: `${topic} ${value?.kind.case}` }),
    async *subscribe({ topic, from }) {
      const value = { kind: { case: "data" as const, value: Buffer.from("v42\u001b\n") } };
      const gap = { missed: 3n, reason: "expired" };
      yield { from: OTHER.address, event: { case: "gap", value: gap } };
      yield { from: OTHER.address, event: { case: "message", value: { value } } };
      yield { from: `${topic} ${from}`, event: { case: "message", value: { value } } };
    },
  });
  const published = await askAt(admin, "publish", "deploys", '{"a": 1}');
  expect(published).toEqual({ code: 0, stdout: "deploys json\n", stderr: "" });
  const { code, stdout } = await askAt(admin, "subscribe", "deploys", "--count", "2");
  expect({ code, stdout }).toEqual({
    code: 0,
    stdout: `${OTHER.address}  3 missed: expired\n${OTHER.address}  v42\\u001b\ndeploys now  v42\\u001b\n`,
  });
});
