// Tests `gossip certs`, and agents that use its certificates for TLS on the peer port and the admin port.

import { readFileSync, statSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { gossip, gossipChild } from "../../support/command.js";
import { eventually } from "../../support/eventually.js";
import { testFolder } from "../../support/folder.js";
import { unusedAddress } from "../../support/hosts.js";
import { printedJson } from "../../support/printed-json.js";

const DAY_MS = 86_400_000;

/** Runs `gossip certs` in `cwd`, and returns its parsed JSON output. */
async function certs(cwd: string, ...argv: string[]) {
  const ended = await gossip(["certs", ...argv, "--json"], { cwd });
  expect(ended).toMatchObject({ code: 0, stderr: "" });
  return printedJson("certs", ended.stdout);
}

test("`certs init` creates a CA, `certs issue` signs a certificate, and neither overwrites existing files", async () => {
  const cwd = testFolder();
  const authority = await certs(cwd, "init", "--name", "my CA");
  expect(authority).toMatchObject({ name: "my CA", issuer: "my CA", isAuthority: true });
  expect(statSync(join(cwd, authority.key)).mode & 0o777).toBe(0o600);
  const issued = await certs(
    cwd,
    "issue",
    "one",
    "--peer",
    "10.0.0.5:7946",
    "--host",
    "one.internal",
  );
  expect(issued).toMatchObject({
    name: "one",
    issuer: "my CA",
    isAuthority: false,
    hosts: ["one.internal", "10.0.0.5"],
    peers: ["10.0.0.5:7946"],
  });
  expect(statSync(join(cwd, issued.key)).mode & 0o777).toBe(0o600);
  const { cert: _cert, key: _key, ...facts } = issued;
  expect(await certs(cwd, "show", issued.cert)).toEqual({ ...facts, cert: issued.cert });
  const again = [
    await gossip(["certs", "init"], { cwd }),
    await gossip(["certs", "issue", "one"], { cwd }),
  ];
  for (const ended of again) {
    expect(ended.code).toBe(1);
    expect(ended.stderr).toMatch(/^gossip: certs\/\w+\.pem already exists: /);
  }
});

test("`certs renew` issues a certificate with the same names and a new key", async () => {
  const cwd = testFolder();
  await certs(cwd, "init");
  const before = await certs(cwd, "issue", "one", "--peer", "[fd00::5]:7946", "--host", "one");
  const oldKey = readFileSync(join(cwd, before.key), "utf8");
  const after = await certs(cwd, "renew", "one", "--days", "7");
  expect(after).toMatchObject({ hosts: before.hosts, peers: ["[fd00::5]:7946"] });
  expect(after.fingerprint).not.toBe(before.fingerprint);
  expect(readFileSync(join(cwd, after.key), "utf8")).not.toBe(oldKey);
  const days = (Date.parse(after.notAfter) - Date.now()) / DAY_MS;
  expect(Math.round(days)).toBe(7);
});

test.each([
  [["issue", "one"], 1, "make an authority with gossip certs init"],
  [["renew", "one"], 1, "make an authority with gossip certs init"],
  [["issue", "../one"], 2, "Write letters, digits"],
  [["issue", "ca"], 2, "not ca"],
  [["issue", "one", "--peer", "10.0.0.5:x"], 2, "Write it as host:port"],
  [["issue", "one", "--host", "10.0.0.5:1:2"], 2, "Write a DNS name or an IP address"],
  [["init", "--days", "0"], 2, "Write a whole number"],
  [["show", "nothing.pem"], 1, "name a certificate, as PEM"],
])(
  "`gossip certs` with the arguments %j exits with code %i and explains how to fix the error",
  async (argv, code, advice) => {
    const ended = await gossip(["certs", ...argv], { cwd: testFolder() });
    expect(ended.code).toBe(code);
    expect(ended.stderr).toContain(advice);
    expect(ended.stderr.trim().split("\n")).toHaveLength(1);
  },
);

test("agents with certificates from `gossip certs` form a cluster, serve admin calls over TLS, and reload certificates on SIGHUP", async () => {
  const cwd = testFolder();
  await certs(cwd, "init");
  const addresses = [await unusedAddress(), await unusedAddress()];
  const admin = await unusedAddress();
  for (const [index, address] of addresses.entries()) {
    await certs(cwd, "issue", `peer${index}`, "--peer", address);
  }
  await certs(cwd, "issue", "operator");
  await writeFile(join(cwd, "token"), "a-token-that-nobody-guesses\n");
  const start = (argv: string[]) =>
    gossipChild(["agent", "--log-format", "json", ...argv], { cwd });
  await using first = start([
    ...settings("peer0", addresses[0]),
    ...["--admin", admin, "--admin-token-file", "token"],
  ]);
  await using second = start([
    ...settings("peer1", addresses[1]),
    ...["--admin", "none", "--seed", addresses[0] ?? ""],
  ]);
  const asked = ["--admin", admin, "--tls-ca", "certs/ca.pem"];
  await eventually(async () => {
    const { stdout } = await gossip(["members", ...asked], { cwd });
    expect(stdout).toContain("peer1");
  });

  const act = ["info", "set", "zone=eu", ...asked];
  const refused = await gossip(act, { cwd });
  expect(refused).toMatchObject({ code: 4 });
  expect(refused.stderr).toContain("--admin-token-file");
  const shown = ["--tls-cert", "certs/operator.pem", "--tls-key", "certs/operator-key.pem"];
  expect(await gossip([...act, ...shown], { cwd })).toMatchObject({ code: 0 });
  const env = {
    GOSSIP_ADMIN_TOKEN_FILE: "token",
    GOSSIP_TLS_CA: "certs/ca.pem",
    GOSSIP_ADMIN: admin,
  };
  expect(await gossip(["info", "set", "zone=us"], { cwd, env })).toMatchObject({ code: 0 });

  const plain = await gossip(["members", "--admin", admin], { cwd });
  expect(plain).toMatchObject({ code: 3 });
  expect(plain.stderr).toContain("--tls-ca");

  await certs(cwd, "renew", "peer1");
  second.kill("SIGHUP");
  await eventually(() => expect(second.stdout).toContain("certificates reloaded"));
  expect(first.stdout).not.toContain('"level":"error"');
});

test("the agent rejects --tls-ca without --tls-cert and --tls-key", async () => {
  const ended = await gossip(["agent", "--tls-ca", "ca.pem", "--check"]);
  expect(ended).toMatchObject({ code: 2 });
  expect(ended.stderr).toContain("give all three, or none");
});

function settings(name: string, listen: string | undefined): string[] {
  const files = ["--tls-cert", `certs/${name}.pem`, "--tls-key", `certs/${name}-key.pem`];
  return ["--name", name, "--listen", listen ?? "", "--tls-ca", "certs/ca.pem", ...files];
}
