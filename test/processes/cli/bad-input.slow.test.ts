// Tests mistakes on the command line. Each must produce one line that states the problem and the fix, the documented
// exit code, and no stack trace.

import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer as createHttpServer } from "node:http";
import type { AddressInfo, Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { startAgent } from "../../support/agent.js";
import { type Ended, gossip } from "../../support/command.js";
import { makePipe } from "../../support/folder.js";
import { startReplyingHost, startSilentHost, unusedAddress } from "../../support/hosts.js";

let folder = "";
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), "gossip-bad-input-"));
});
afterAll(() => rmSync(folder, { recursive: true }));

/**
 * Asserts that the command exited with the code `expected`, and printed only one line, on standard error, that matches
 * `text`.
 */
function expectOneLine({ code, stdout, stderr }: Ended, expected: number, text: RegExp): void {
  expect({ code, stdout }).toEqual({ code: expected, stdout: "" });
  expect(stderr).toMatch(/^gossip: [^\n]+\n$/);
  expect(stderr).toMatch(text);
}

describe("command-line mistakes that cause one error line and exit code 2", () => {
  test.each<[string, readonly string[], RegExp]>([
    [
      "the CLI rejects an unknown command, and suggests a similar command",
      ["agnet"],
      /unknown command 'agnet' \(Did you mean agent\?\)/,
    ],
    [
      "the CLI rejects an unknown flag, and points to --help",
      ["members", "--stats"],
      /unknown option '--stats'.*--help/,
    ],
    [
      "the CLI rejects a flag value that is not one of the allowed choices",
      ["members", "--status", "gone"],
      /Allowed choices/,
    ],
    [
      "`gossip forget` rejects a command line without the member argument",
      ["forget"],
      /missing required argument 'member'/,
    ],
    ["`gossip leave` rejects an extra argument", ["leave", "now"], /too many arguments/],
    [
      "the CLI rejects an --admin address that contains a path",
      ["members", "--admin", "localhost/v1"],
      /host:port/,
    ],
    [
      "`gossip join` rejects an address whose port is not a number",
      ["join", "a:b"],
      /'a:b' is invalid.*host:port/,
    ],
    [
      "the CLI rejects an --admin IPv6 address without brackets",
      ["members", "--admin", "fd77::1:7980"],
      /host:port, with the IPv6 address in brackets: \[fd77::1\]:7980/,
    ],
    [
      "`gossip agent` rejects a --listen IPv6 address without brackets",
      ["agent", "--listen", "fd77::1:7946"],
      /write the IPv6 address in brackets: \[fd77::1\]:7946/,
    ],
    [
      "the CLI rejects a --timeout duration without a unit",
      ["members", "--timeout", "5"],
      /100ms, 1s or 2m/,
    ],
    [
      "`gossip events` rejects a --since value that is neither a duration nor a cursor",
      ["events", "--since", "yesterday"],
      /like 10m, or the cursor/,
    ],
    ["`gossip events` rejects a --count of zero", ["events", "--count", "0"], /whole number/],
    [
      "`gossip info set` rejects an argument without an equals sign",
      ["info", "set", "zone"],
      /key=value/,
    ],
    [
      "`gossip completion` rejects an unknown shell, and lists the supported shells",
      ["completion", "tcsh"],
      /Allowed choices are zsh, bash, fish/,
    ],
    [
      "`gossip agent` rejects an unknown flag, and suggests a similar flag",
      ["agent", "--lisen", "a:1"],
      /Did you mean --listen/,
    ],
    [
      "`gossip agent` rejects a --ping-period duration without a unit",
      ["agent", "--ping-period", "1"],
      /--ping-period must/,
    ],
    [
      "`gossip agent` rejects a --ping-period below the minimum",
      ["agent", "--ping-period", "1ms"],
      /--ping-period: .*from 10/,
    ],
    [
      "`gossip agent` rejects a --seed address whose port is not a number",
      ["agent", "--seed", "a:b"],
      /--seed must be a host:port to dial/,
    ],
    [
      "`gossip agent` rejects a --limit with an unknown name",
      ["agent", "--limit", "maxMembrs=3"],
      /--limit: limits.maxMembrs is no/,
    ],
    [
      "`gossip agent` rejects a DNS SRV seed if no cluster name is set",
      ["agent", "--seed", "srv://a"],
      /--seed: seeds has a source/,
    ],
    [
      "`gossip agent` rejects a shared secret key passed as a flag, and does not print the key",
      ["agent", "--keys=secret"],
      /^(?!.*secret).*give GOSSIP_KEYS or --keys-file/,
    ],
    [
      "`gossip agent` rejects --check-command together with --check-http",
      ["agent", "--check-command", "a", "--check-http", "http://a"],
      /--check-command and --check-http cannot both be given/,
    ],
    [
      "`gossip agent` rejects a --metadata key that is reserved for the health check",
      ["agent", "--check-command", "a", "--metadata", "health=x"],
      /--metadata sets health/,
    ],
    [
      "`gossip agent` rejects metadata that exceeds the size limit",
      ["agent", "--metadata", `big=${"x".repeat(70_000)}`],
      /--metadata: metadata takes 70003 bytes: keep to 65536/,
    ],
  ])("%s", async (_what, argv, text) => {
    expectOneLine(await gossip(argv), 2, text);
  });

  test("the CLI exits with code 2 and names the variable if an environment variable has an invalid value", async () => {
    const env = { GOSSIP_LOG_LEVEL: "loud", GOSSIP_TIMEOUT: "soon" };
    expectOneLine(await gossip(["agent"], { env }), 2, /GOSSIP_LOG_LEVEL must be one of debug/);
    expectOneLine(await gossip(["members"], { env }), 2, /GOSSIP_TIMEOUT/);
  });
});

/** A YAML alias bomb: each line expands to nine copies of the previous line. */
const BOMB = [
  "a: &a [x, x]",
  ...Array.from("bcdefgh", (key, index) => {
    const aliases = Array(9).fill(`*${"abcdefgh"[index]}`).join(", ");
    return `${key}: &${key} [${aliases}]`;
  }),
].join("\n");

describe("config files that make the agent exit with one error line", () => {
  test.each<[string, string, RegExp]>([
    [
      "the agent rejects a config file that is not valid YAML",
      "name: [a\nb: c",
      /config:2: .*correct the YAML/,
    ],
    [
      "the agent rejects a config file with a duplicate key",
      "name: a\nname: b",
      /config:2: .*unique/,
    ],
    [
      "the agent rejects a config file that holds a list in place of keys with values",
      "- a\n- b",
      /config:1: the file must hold keys with values/,
    ],
    [
      "the agent rejects a config file with an unknown setting",
      "name: a\nnam: b",
      /config:2: nam is not a setting of the agent/,
    ],
    [
      "the agent rejects a config file that contains a shared secret key",
      "keys: secret1",
      /config:1: keys is a secret.*keysFile \(it is \[hidden]/,
    ],
    [
      "the agent rejects a config file with a list where text is expected",
      "metadata:\n  port: [80]",
      /config:2: metadata\.port must be text/,
    ],
    [
      "the agent rejects a config file with an invalid address in its list of seeds",
      "seeds:\n  - a:1\n  - a:b",
      /config:3: seeds\.1 must be a host:port/,
    ],
    [
      "the agent rejects a config file with a value that is not one of the allowed choices",
      '{\n "profile": "moon"\n}',
      /config:2: profile must be one of lan/,
    ],
    [
      "the agent rejects a config file with a YAML alias that refers to no anchor",
      "name: a\nzone: 1\nmetadata: *m",
      /config:3: its aliases cannot/,
    ],
    [
      "the agent rejects a config file with nested YAML aliases that expand exponentially",
      BOMB,
      /config:2: its aliases cannot be resolved .*write them out/,
    ],
    [
      "the agent rejects a config file with 60,000 keys as too large",
      "k: v\n".repeat(60_000),
      /config is too large for a config file/,
    ],
    [
      "the agent rejects a config file with a pingPeriod above the maximum",
      "\npingPeriod: 9h",
      /config:2: pingPeriod must be .*3600000/,
    ],
  ])("%s", async (_what, text, expected) => {
    const path = join(folder, "config");
    writeFileSync(path, text);
    expectOneLine(await gossip(["agent", "--config", path]), 2, expected);
  });

  test("the agent exits with one error line if its config file is missing, is not a regular file, or is larger than 1 MiB", async () => {
    const missing = await gossip(["agent", "--config", join(folder, "missing")]);
    expectOneLine(missing, 2, /missing cannot be read \(ENOENT.*\): name the right one/);
    const path = join(folder, "folder");
    mkdirSync(path);
    expectOneLine(await gossip(["agent", "--config", path]), 2, /folder is a directory, not a reg/);
    const pipe = join(folder, "pipe");
    makePipe(pipe);
    expectOneLine(await gossip(["agent", "--config", pipe]), 2, /pipe is a pipe, not a regular/);
    const large = join(folder, "large");
    writeFileSync(large, "#".repeat(1_048_577));
    expectOneLine(await gossip(["agent", "--config", large]), 2, /larger than 1 MiB/);
  });
});

describe("unusable peer and admin ports", () => {
  test("the agent exits with one error line if its peer port or admin port is in use", async () => {
    await using agent = await startAgent();
    const peer = await gossip(["agent", "--listen", agent.address, "--admin", "none"]);
    expectOneLine(peer, 1, new RegExp(`${agent.address} is in use: stop the process`));
    const flags = ["--listen", "127.0.0.1:0", "--admin", agent.admin, "--log-level", "silent"];
    expectOneLine(await gossip(["agent", ...flags]), 1, /is in use: .* with --admin/);
  });

  test("a CLI command exits with code 3 if no agent listens at the --admin address", async () => {
    const ended = await gossip(["members", "--admin", await unusedAddress()]);
    expectOneLine(ended, 3, /no agent answers at .* \(ECONNREFUSED\): start one with gossip agent/);
    const named = await gossip(["events", "--admin", "nowhere.invalid:7980"]);
    expectOneLine(named, 3, /no agent answers at nowhere\.invalid:7980 \(E/);
  });

  test("a CLI command asks for the admin port when --admin points at an agent's peer port", async () => {
    await using agent = await startAgent();
    const ended = await gossip(["members", "--admin", agent.address]);
    expectOneLine(ended, 3, /admin port.*port of the peer itself/);
  });

  test("a CLI command asks for the admin port when the server hangs up", async () => {
    const ended = await gossip(["members", "--admin", await startReplyingHost("")]);
    expectOneLine(ended, 3, /went away.*admin port.*port of the peer itself/);
  });

  test.each([404, 200, 403, 500])(
    'a CLI command reports "not the admin port" when --admin points at an unrelated web server that answers with status %i',
    async (status) => {
      const server = createHttpServer((_request, response) => {
        response.writeHead(status, { "content-type": "application/json" }).end("{}");
      });
      const admin = await listening(server);
      const ended = await gossip(["stats", "--admin", admin]);
      server.close();
      expectOneLine(ended, 3, /is not the admin port of an agent/);
    },
  );

  test("a CLI command exits with code 3 if the --admin port never responds or speaks another protocol", async () => {
    const silent = await startSilentHost();
    const flags = ["--admin", silent.address, "--timeout", "300ms"];
    expectOneLine(await gossip(["events", ...flags]), 3, /nothing answered at .* within 300 ms/);
    const ended = await gossip(["members", "--admin", await startReplyingHost("ssh-2.0\r\n")]);
    expectOneLine(ended, 3, /is not the admin port of an agent/);
  });
});

describe("a request that the agent rejects", () => {
  test("a CLI command exits with code 4 when the agent rejects oversized metadata, an unknown member, or an attempt to forget a live member", async () => {
    await using agent = await startAgent();
    const at = ["--admin", agent.admin];
    const big = await gossip(["info", "set", `big=${"x".repeat(70_000)}`, ...at]);
    expectOneLine(big, 4, /keep to 65536/);
    expectOneLine(await gossip(["explain", "10.0.0.9:1", ...at]), 4, /10\.0\.0\.9:1/);
    expectOneLine(await gossip(["forget", agent.address, ...at]), 4, /live member/);
  });
});

async function listening(server: Server): Promise<string> {
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  return `127.0.0.1:${port}`;
}
