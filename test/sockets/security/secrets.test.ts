// Checks that a private key or a token that is given in the wrong form or place appears in no error, error cause, log
// line or command output.

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { inspect } from "node:util";
import { Peer } from "gossip";
import { startAdmin } from "gossip/admin";
import * as v from "valibot";
import { describe, expect, onTestFinished, test } from "vitest";
import { shownPath, shownUrl } from "../../../src/peer/security/secrets.js";
import { TestAuthority } from "../../support/certificates.js";
import { gossip } from "../../support/command.js";
import { testFolder } from "../../support/folder.js";
import { errorOf } from "../../support/peers.js";
import { testEach } from "../../support/test-sets.js";

const tls = await (await TestAuthority.make()).issue();
const TOKEN = "c0rrect-h0rse-battery-staple";
const BODY = tls.key.split("\n").slice(1, -2);
const BASE64 = Buffer.from(tls.key).toString("base64");
const DER = Buffer.from(BODY.join(""), "base64");
const PARTS = [TOKEN, BODY[1].slice(0, 20), BASE64.slice(100, 120), DER.toString("hex", 40, 50)];

function expectNoSecret(output: unknown): void {
  const text = inspect(output, { depth: 9, maxStringLength: null });
  expect(PARTS.filter((part) => text.includes(part))).toEqual([]);
}

describe("the library", () => {
  test.each([
    ["base64", { tls: { ...tls, key: BASE64 } }],
    ["base64 lines without the PEM header", { tls: { ...tls, key: BODY.join("\n") } }],
    ["hex", { tls: { ...tls, key: DER.toString("hex") } }],
    ["damaged PEM", { tls: { ...tls, key: tls.key.replaceAll("\n", "^M") } }],
    ["base64 in tls.cert", { tls: { ...tls, cert: BASE64 } }],
    ["PEM in tls.cert", { tls: { ...tls, cert: tls.key } }],
    ["a base64 string in place of the whole tls option", { tls: BASE64 }],
    ["PEM in the cluster option", { cluster: tls.key.repeat(2) }],
  ])(
    "the error from Peer.start does not reveal a private key that is wrongly given as %s",
    async (_, options) => {
      const error = await errorOf(Peer.start({ address: "127.0.0.1:0", ...options } as never));
      expect(error.message).toMatch(/^(tls|cluster)/);
      expectNoSecret(error);
    },
  );

  test("the error and log of a failed reloadTls(), and the errors of startAdmin(), do not reveal a private key or token", async () => {
    const lines: unknown[] = [];
    const log = (...line: unknown[]) => void lines.push(line);
    const logger = { debug: log, info: log, warn: log, error: log };
    const peer = await Peer.start({ address: "127.0.0.1:0", tls, logger });
    onTestFinished(() => peer.stop());
    expectNoSecret(await errorOf(peer.reloadTls({ ...tls, key: BASE64 })));
    expect(inspect(lines)).toContain("not reloaded");
    expectNoSecret(lines);
    const wrong = [{ token: `${TOKEN}\n` }, { tls: BASE64 }, { tls: { ...tls, key: BASE64 } }];
    for (const options of wrong) {
      const starting = startAdmin(peer, { address: "127.0.0.1:0", ...options } as never);
      expectNoSecret(await errorOf(starting));
    }
  });

  test("no log line or error report has the key or the value of an entry that does not match its schema", async () => {
    const lines: unknown[] = [];
    const log = (...line: unknown[]) => void lines.push(line);
    const logger = { debug: log, info: log, warn: log, error: log };
    const peer = await Peer.start({ address: "127.0.0.1:0", logger });
    onTestFinished(() => peer.stop());
    await peer.store("logins").set(TOKEN, TOKEN);
    peer.map("logins", { schema: v.string() }).set(TOKEN, TOKEN);
    const store = peer.store("logins", { schema: v.number() });
    expect((await errorOf(store.get(TOKEN))).message).toContain(TOKEN);
    peer.map("logins", { schema: v.number() }).get(TOKEN);
    await peer.callOut("a listener", () => store.get(TOKEN));
    expect(inspect(lines)).toMatch(/in store.*in the map.*a listener failed/s);
    expectNoSecret(lines);
  });

  test("no log line has the message of a remote handler, or the input of JSON.parse", async () => {
    const lines: unknown[] = [];
    const log = (...line: unknown[]) => void lines.push(line);
    const logger = { debug: log, info: log, warn: log, error: log };
    const peer = await Peer.start({ address: "127.0.0.1:0", logger });
    onTestFinished(() => peer.stop());
    peer.handle("count", { schema: v.number() }, () => {});
    peer.handle("find", { schema: v.string() }, (id) => Promise.reject(new Error(`no ${id}`)));
    for (const name of ["count", "find"]) {
      const request = peer.request(peer.address, name, TOKEN);
      expect((await errorOf(request)).message).toContain(TOKEN);
      await peer.callOut(`${name}'s caller`, () => request);
    }
    await peer.callOut("a listener", () => JSON.parse("hunter2"));
    expect(inspect(lines)).toMatch(/count's caller.*find's caller.*a listener failed/s);
    expect(inspect(lines)).not.toContain("hunter2");
    expectNoSecret(lines);
  });

  test("shownPath() hides any value that is not clearly a file path, and shownUrl() masks the credentials in a URL", () => {
    const paths = ["a-key.pem", "/none/tls.key", "./token", join(testFolder(), "none/token")];
    expect(paths.map(shownPath)).toEqual(paths);
    for (const secret of [TOKEN, "/9j+abc/defghijklmnop==", "eyJhbGci.eyJzdWIi.SflKxwRJSMeKKF2"]) {
      expect(shownPath(secret)).toBe("[hidden]");
    }
    expect(shownUrl("http://a:b@c@host/x?deep=1&api_key=k")).toBe(
      "http://[hidden]@host/x?deep=1&api_key=[hidden]",
    );
  });
});

describe("the command", () => {
  const AGENT = ["agent", "--listen", "127.0.0.1:0", "--admin", "127.0.0.1:0"];
  const ASK = ["members", "--admin", "127.0.0.1:1"];
  const withKey = (key: string) => ({
    GOSSIP_TLS_CA: tls.ca,
    GOSSIP_TLS_CERT: tls.cert,
    GOSSIP_TLS_KEY: key,
  });
  const secrets = {
    ...withKey(tls.key),
    GOSSIP_ADMIN_TOKEN_FILE: TOKEN,
    GOSSIP_CHECK_HTTP: `http://me:${TOKEN}@127.0.0.1:1/`,
  };

  testEach({
    quick: [
      ["agent --check", [...AGENT, "--check"], secrets, "[hidden]"],
      ["agent --check --json", [...AGENT, "--check", "--json"], secrets, "[hidden]"],
    ],
    slow: [
      [
        "agent with a private key as base64",
        AGENT,
        withKey(BASE64),
        "tls.key [hidden] cannot be read",
      ],
      [
        "agent with a token in place of the token file's path",
        [...AGENT, "--admin-token-file", TOKEN],
        {},
        "[hidden]",
      ],
      [
        "agent with a token in a mistyped flag",
        [...AGENT, `--admin-token=${TOKEN}`],
        {},
        "'--admin-token'",
      ],
      ["agent with a private key as a bare argument", [...AGENT, tls.key], {}, "unknown option"],
      ["members with a private key as base64", ASK, withKey(BASE64), "--tls-key"],
      [
        "members with a private key file as the token file",
        [...ASK, "--admin-token-file", "key.pem"],
        {},
        "no token",
      ],
    ],
  })("the CLI prints no private key or token for: gossip %s", async (_, argv, env, expected) => {
    const cwd = testFolder();
    writeFileSync(join(cwd, "key.pem"), tls.key);
    const ended = await gossip(argv, { cwd, env });
    expect(ended.stdout + ended.stderr).toContain(expected);
    expectNoSecret(ended);
  });
});
