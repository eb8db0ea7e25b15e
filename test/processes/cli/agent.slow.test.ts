// Runs `gossip agent` as a real process. Tests where its settings come from, how it handles SIGHUP and SIGTERM, and
// what other commands report about it.

import { chmodSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { hostname, tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { startAgent, type TestAgent } from "../../support/agent.js";
import { gossip } from "../../support/command.js";
import { eventually } from "../../support/eventually.js";
import { makePipe, testFolder } from "../../support/folder.js";
import { printedJson } from "../../support/printed-json.js";

let folder = "";
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), "gossip-agent-"));
});
afterAll(() => rmSync(folder, { recursive: true }));

function configFile(name: string, text: string): string {
  const path = join(folder, name);
  writeFileSync(path, text);
  return path;
}

/** Returns the agent's own name and metadata, as `gossip info get` prints them. */
async function metadataAt(admin: string): Promise<Record<string, unknown>> {
  const { stdout } = await gossip(["info", "get", "--json", "--admin", admin]);
  const { info } = JSON.parse(stdout) as {
    info: { name: string; metadata: Record<string, string> };
  };
  return { name: info.name, ...info.metadata };
}

describe("the settings of an agent", () => {
  test("a mistyped GOSSIP_ environment variable is refused with an error that suggests the correct name", async () => {
    const env = { GOSSIP_SEED: "127.0.0.1:1", GOSSIP_PORT: "tcp://10.0.0.1:7946" };
    const { code, stderr } = await gossip(["agent", "--check"], { env });
    expect({ code, stderr }).toEqual({
      code: 2,
      stderr: "gossip: GOSSIP_SEED is not a setting: is it GOSSIP_SEEDS?\n",
    });
  });

  const text = "name: f\ncluster: f\nprofile: wan\nseeds: [f:1]\nmetadata:\n  zone: f\n";

  test("an agent's flags override environment variables, which override the config file, which overrides the defaults", async () => {
    const config = configFile("settings.yaml", text);
    const env = { GOSSIP_CONFIG: config, GOSSIP_CLUSTER: "v", GOSSIP_NAME: "v" };
    const flags = ["--name", "a", "--seed", "a:1", "--seed", "a:2", "--metadata", "k=a=b"];
    const { code, stdout } = await gossip(["agent", ...flags, "--check", "--json"], { env });
    expect(code).toBe(0);
    expect(printedJson("agent --check", stdout)).toMatchObject({
      name: { value: "a", from: "--name" },
      seeds: { value: ["a:1", "a:2"], from: "--seed" },
      metadata: { value: { k: "a=b" }, from: "--metadata" },
      cluster: { value: "v", from: "GOSSIP_CLUSTER" },
      profile: { value: "wan", from: `${config}:3` },
      pingPeriod: { value: 5_000, from: "default" },
      listen: { value: "127.0.0.1:7946", from: "default" },
    });
  });

  test('an agent\'s environment variable can hold a list, key=value pairs, or "false" for a boolean setting', async () => {
    const env = {
      GOSSIP_SEEDS: "a:1, b:2",
      GOSSIP_METADATA: "tags=x,y,zone=eu",
      GOSSIP_READ_ONLY: "false",
      GOSSIP_LIMITS: "maxMembers=50",
    };
    const { stdout } = await gossip(["agent", "--check", "--json"], { env });
    expect(printedJson("agent --check", stdout)).toMatchObject({
      seeds: { value: ["a:1", "b:2"] },
      metadata: { value: { tags: "x,y", zone: "eu" } },
      readOnly: { value: false, from: "GOSSIP_READ_ONLY" },
      limits: { value: { maxMembers: 50 } },
    });
  });

  test.each([
    ["--keys-file", "missing"],
    ["--admin-token-file", "missing"],
    ["--admin", "0.0.0.0:0"],
    ["--tls-ca=missing", "--tls-cert=missing", "--tls-key=missing"],
    ["--handle", "gossip/seen=cat"],
  ])(
    "`gossip agent --check` rejects a bad %s with the same error and exit code as a real start",
    async (...flags) => {
      const argv = ["agent", "--listen", "127.0.0.1:0", "--admin", "127.0.0.1:0", ...flags];
      const [{ code, stderr }, checked] = [await gossip(argv), await gossip([...argv, "--check"])];
      expect(code).toBeGreaterThan(0);
      expect(checked).toMatchObject({ code, stderr });
    },
  );

  test("an agent's config file can be JSON, and `gossip agent --check` prints the settings as a table", async () => {
    const config = configFile("settings.json", '{\n  "pingPeriod": "2s"\n}');
    const { code, stdout, stderr } = await gossip(["agent", "--config", config, "--check"]);
    expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
    expect(stdout).toContain(`pingPeriod`);
    expect(stdout).toMatch(/^pingPeriod +2 s +\S+settings\.json:2$/m);
    expect(stdout).toMatch(/^failureDetection +suspicion +default$/m);
  });
});

describe("a running agent", () => {
  test("on SIGTERM, an agent announces its leave to the other members, logs it, and exits with code 0", async () => {
    await using first = await startAgent();
    await using second = await startAgent(["--seed", first.address]);
    await first.says(`listed ${second.address}`);
    second.signal("SIGTERM");
    expect(await second.ended()).toBe(0);
    await second.says(/^leaving because of SIGTERM: the others are told, within 30 s$/);
    await second.says("ended");
    await eventually(async () => {
      const { stdout } = await gossip(["members", "--admin", first.admin]);
      expect(stdout).toMatch(/^1 live, 1 left$/m);
    });
  });

  test("an agent exits on a second SIGTERM, even if its leave is still waiting for an unresponsive member", async () => {
    await using first = await startAgent();
    const timeouts = ["--leave-timeout", "10m", "--probe-timeout", "1m", "--grace-period", "1h"];
    await using second = await startAgent(["--seed", first.address, ...timeouts]);
    await second.says(`listed ${first.address}`);
    first.signal("SIGSTOP");
    second.signal("SIGTERM");
    await second.says(/^leaving because of SIGTERM/);
    await second.signalAgain("SIGTERM");
    expect(await second.ended()).toBe(0);
    expect(second.log.map(({ msg }) => msg)).not.toContain("ended");
  });

  test("an agent exits with code 2 if --handle uses a reserved request name, and the cluster does not list that agent as failed", async () => {
    await using first = await startAgent();
    const flags = ["--listen", "127.0.0.1:0", "--admin", "none", "--seed", first.address];
    const { code, stderr } = await gossip(["agent", ...flags, "--handle", "gossip/seen=cat"]);
    expect(code).toBe(2);
    expect(stderr).toContain("gossip/seen");
    const { stdout } = await gossip(["members", "--admin", first.admin]);
    expect(stdout).not.toContain("failed");
  });

  test("a restarted agent restores the name and metadata set by `gossip info set`, unless a key's configured value has changed or --forget-info is given", async () => {
    const dataDir = ["--data-dir", testFolder()];
    const flags = [...dataDir, "--metadata", "zone=eu", "--metadata", "old=1"];
    {
      await using agent = await startAgent(flags);
      await gossip(["info", "set", "zone=us", "role=web", "--name", "b", "--admin", agent.admin]);
      agent.signal("SIGTERM");
      expect(await agent.ended()).toBe(0);
    }
    const { stdout } = await gossip(["agent", ...flags, "--check"]);
    expect(stdout).toMatch(/^metadata +zone=us old=1 role=web +\S+info\.json$/m);
    {
      await using agent = await startAgent(flags);
      const expected = { name: "b", zone: "us", old: "1", role: "web" };
      expect(await metadataAt(agent.admin)).toEqual(expected);
    }
    {
      await using agent = await startAgent([...dataDir, "--metadata", "zone=asia"]);
      const expected = { name: "b", zone: "asia", role: "web" };
      expect(await metadataAt(agent.admin)).toEqual(expected);
    }
    await using agent = await startAgent([...flags, "--forget-info"]);
    const expected = { name: hostname(), zone: "eu", old: "1" };
    expect(await metadataAt(agent.admin)).toEqual(expected);
  });

  test("an agent started with --read-only rejects `gossip info set`", async () => {
    await using agent = await startAgent(["--read-only"]);
    const { code, stderr } = await gossip(["info", "set", "a=b", "--admin", agent.admin]);
    expect(code).toBe(4);
    expect(stderr).toMatch(/^gossip: .*read.only.*\n$/i);
    expect(await metadataAt(agent.admin)).toEqual({ name: hostname() });
  });
});

test("`gossip agent --help` does not load the table-printing library, although `gossip members --help` does", async () => {
  // The libraries are bundled into chunks, so list the loaded files from V8's coverage output, and recognize each
  // library by a string in its code.
  const loadedBy = async (command: string) => {
    const coverage = join(folder, `coverage-${command}`);
    await gossip([command, "--help"], { env: { NODE_V8_COVERAGE: coverage } });
    return readdirSync(coverage)
      .flatMap((name) => JSON.parse(readFileSync(join(coverage, name), "utf8")).result)
      .filter(({ url }) => url.startsWith("file:"))
      .map(({ url }) => readFileSync(new URL(url), "utf8"));
  };
  const isTables = (code: string) => code.includes("mid-mid");
  const ofAgent = await loadedBy("agent");
  expect(ofAgent.some((code) => code.includes("commander.help"))).toBe(true);
  expect(ofAgent.some(isTables)).toBe(false);
  expect((await loadedBy("members")).some(isTables)).toBe(true);
});

/** Returns the agent's log messages about failed reloads. */
function refusals({ log }: TestAgent): string[] {
  return log.map(({ msg }) => msg).filter((text) => text.startsWith("the reload failed"));
}

describe("SIGHUP", () => {
  test("on SIGHUP, an agent applies the settings that can change at runtime, and logs which settings need a restart", async () => {
    const before = "name: a\npingPeriod: 1s\nmetadata:\n  zone: eu\n  old: x\nlogLevel: debug\n";
    const config = configFile("reloaded.yaml", before);
    await using agent = await startAgent(["--config", config]);
    await gossip(["info", "set", "mine=1", "--admin", agent.admin]);
    const after = `name: b\npingPeriod: 2s\nmetadata:\n  zone: us\n  new: y\nlogLevel: info
checkCommand: echo broken; exit 7
seeds: ["${agent.address}"]\n`;
    configFile("reloaded.yaml", after);
    agent.signal("SIGHUP");
    const { msg, changed, needRestart } = await agent.says(/^reloaded /);
    expect(changed).toEqual(["name", "metadata", "seeds", "checkCommand", "logLevel"]);
    expect(needRestart).toEqual(["pingPeriod"]);
    expect(msg).toContain("a restart is needed for pingPeriod");
    await agent.says("the service fails: exit code 7: broken");
    expect(await metadataAt(agent.admin)).toEqual({
      name: "b",
      zone: "us",
      new: "y",
      mine: "1",
      health: "failing",
      "health-reason": "exit code 7: broken",
    });
    configFile("reloaded.yaml", after.replace(/checkCommand.*\n/, ""));
    agent.signal("SIGHUP");
    await eventually(async () => {
      expect(await metadataAt(agent.admin)).toEqual({ name: "b", zone: "us", new: "y", mine: "1" });
    });
  });

  test("an agent survives SIGHUP when its config file has become malformed, huge or a named pipe, and reloads once the file is valid again", async () => {
    const config = configFile("worse.yaml", "name: a\n");
    await using agent = await startAgent(["--config", config]);
    const faults = ["metadata: *nowhere\n", "k: v\n".repeat(60_000), "[".repeat(500_000)];
    for (const [index, fault] of faults.entries()) {
      configFile("worse.yaml", fault);
      agent.signal("SIGHUP");
      await eventually(() => expect(refusals(agent)).toHaveLength(index + 1));
    }
    rmSync(config);
    makePipe(config);
    agent.signal("SIGHUP");
    await agent.says(/^the reload failed, .* is a pipe, not a regular file/);
    rmSync(config);
    configFile("worse.yaml", "name: b\n");
    agent.signal("SIGHUP");
    await agent.says(/^reloaded .*changed name/);
    expect(await metadataAt(agent.admin)).toEqual({ name: "b" });
  });

  test("SIGHUP changes no setting if the agent's config file is invalid, or if the agent has no config file", async () => {
    const config = configFile("broken.yaml", "name: a\n");
    await using agent = await startAgent(["--config", config]);
    configFile("broken.yaml", "name: b\npingPeriod: 5\n");
    agent.signal("SIGHUP");
    const { msg } = await agent.says(/^the reload failed/);
    expect(msg).toContain("broken.yaml:2: pingPeriod must be a duration");
    expect(await metadataAt(agent.admin)).toEqual({ name: "a" });
    await using plain = await startAgent();
    plain.signal("SIGHUP");
    await plain.says(/^there is nothing to reload/);
  });
});

describe("the log of an agent", () => {
  test.each(["suspicion", "immediate"])(
    "at debug level, an agent logs joins, anti-entropy exchanges, updates and failures, with --failure-detection %s",
    async (failureDetection) => {
      const flags = ["--ping-period", "100ms", "--failure-detection", failureDetection];
      flags.push("--log-level", "debug");
      await using other = await startAgent([...flags, "--name", "other"]);
      await using agent = await startAgent([...flags, "--name", "agent", "--seed", other.address]);
      await agent.says("started");
      await agent.says(`added a new seed ${other.address}`);
      await agent.says(`listed ${other.address}`);
      await agent.says(`chose ${other.address} to send info`);
      await agent.says("sent self data");
      await agent.says("received other data");
      await gossip(["info", "set", "--name", "renamed", "--admin", agent.admin]);
      await agent.says("update info");
      await other.says(`${agent.address} updated its info`);
      other.signal("SIGKILL");
      await agent.says(new RegExp(`^deleted ${other.address} because of `));
      agent.signal("SIGTERM");
      expect(await agent.ended()).toBe(0);
      await agent.says("stopped");
    },
  );

  test("at the default level, an agent's log contains no metadata values and no lines about individual anti-entropy exchanges", async () => {
    const period = ["--ping-period", "50ms"];
    await using other = await startAgent([...period, "--metadata", "key=other-secret"]);
    await using agent = await startAgent([...period, "--seed", other.address]);
    await agent.says(`listed ${other.address}`);
    const set = ["info", "set", "key=changed-secret", "--admin", other.admin];
    await gossip(set);
    await agent.says(`${other.address} updated its info`);
    agent.signal("SIGTERM");
    expect(await agent.ended()).toBe(0);
    const log = JSON.stringify(agent.log);
    expect(log).not.toMatch(/secret|sent self data|to send info/);
  });
});

describe("gossip ready", () => {
  test("`gossip ready` marks an agent that was started with --ready manual as ready to take work", async () => {
    await using first = await startAgent([]);
    const flags = ["--ready", "manual", "--seed", first.address];
    await using agent = await startAgent(flags);
    const phase = async (): Promise<string> => {
      const argv = ["members", "--where", "ready", "--json", "--admin", agent.admin];
      return (await gossip(argv)).stdout;
    };
    expect(await phase()).not.toContain(agent.address);
    const { code, stdout } = await gossip(["ready", "--admin", agent.admin]);
    expect({ code, stdout }).toEqual({ code: 0, stdout: expect.stringContaining("takes work") });
    expect(await phase()).toContain(agent.address);
  });

  test("when `gossip ready` times out, it reports why the agent is not ready", async () => {
    await using agent = await startAgent(["--seed", "127.0.0.1:1"]);
    const listed = await gossip(["members", "--admin", agent.admin]);
    expect(listed.stderr).toContain("part of no cluster: it has met no member");
    const { code, stderr } = await gossip(["ready", "--timeout", "100ms", "--admin", agent.admin]);
    expect({ code, stderr }).toEqual({
      code: 4,
      stderr: expect.stringContaining("it has met no member"),
    });
  });
});

describe("gossip agent --on", () => {
  test("`gossip agent --on` runs a program for each message of a topic, in order", async () => {
    const seen = configFile("seen.txt", "");
    const program = configFile(
      "note.sh",
      '#!/bin/sh\necho "$GOSSIP_TOPIC $GOSSIP_FROM $(cat)" >> "$1"\nexit 3\n',
    );
    chmodSync(program, 0o755);
    await using agent = await startAgent(["--on", `topic:deploys=${program} ${seen}`]);
    for (const version of [1, 2, 3]) {
      await gossip(["publish", "deploys", `{"version":${version}}`, "--admin", agent.admin]);
    }
    await agent.says("the program for deploys failed: exit code 3");
    const lines = [1, 2, 3].map((version) => {
      return `deploys ${agent.address} {"version":${version}}\n`;
    });
    await eventually(() => expect(readFileSync(seen, "utf8")).toBe(lines.join("")));
  });

  test("`gossip agent --on` rejects a value without the `topic:` prefix", async () => {
    const { code, stderr } = await gossip(["agent", "--on", "deploys=cat"]);
    expect({ code, stderr }).toEqual({
      code: 2,
      stderr: expect.stringContaining("like topic:deploys=./run.sh"),
    });
  });
});

describe("gossip agent --handle", () => {
  test("`gossip agent --handle` answers a request by running a program without a shell, and passes the request's value on standard input", async () => {
    const program = (name: string, text: string): string => {
      const path = configFile(name, `#!/bin/sh\n${text}\n`);
      chmodSync(path, 0o755);
      return path;
    };
    const handled = {
      count: `${program("count.sh", 'echo "$GOSSIP_REQUEST $1 $(cat) $GOSSIP_SECRET"')} $HOME;ls`,
      fails: program("fails.sh", "echo no disk >&2; exit 3"),
      hangs: program("hangs.sh", "sleep 60"),
    };
    const flags = Object.entries(handled).flatMap(([name, path]) => [
      "--handle",
      `${name}=${path}`,
    ]);
    const env = { GOSSIP_SECRET: "secret" };
    await using agent = await startAgent([...flags, "--handle-timeout", "2s"], { env });
    const ask = (...argv: string[]) => gossip([...argv, "--admin", agent.admin]);
    const counted = await ask("request", agent.address, "count", '{"a": 1}');
    expect(counted).toEqual({ code: 0, stdout: 'count $HOME;ls {"a":1} \n', stderr: "" });
    const failed = await ask("request", agent.address, "fails");
    expect(failed).toMatchObject({
      code: 1,
      stderr: "gossip: handler-failed: exit code 3: no disk\n",
    });
    const all = await ask("ask", "hangs");
    expect(all.code).toBe(1);
    expect(all.stdout).toMatch(/ {2}handler-failed: \S+hangs\.sh ran for longer than 2 s\n$/);
  });
});
