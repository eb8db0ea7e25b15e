import { hostname } from "node:os";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { durationMsOf, durationText } from "../../base/input/typed-text.js";
import { optionsFromEnv } from "./options-from-env.js";

const KEY = Buffer.alloc(32, 7).toString("base64");
const BOTH = { info: { metadata: { zone: "eu", role: "web" } } };
const SEEDS = { seeds: ["a:7946", "b:7947"] };

test("when no peer setting has a value, optionsFromEnv sets only the default listen address and the host name", () => {
  expect(optionsFromEnv({ GOSSIP_CLUSTER: " ", GOSSIP_ADMIN: "none" })).toStrictEqual({
    address: "127.0.0.1:7946",
    info: { name: hostname(), metadata: {} },
  });
});

test.each([
  ["METADATA", "zone=eu, role=web", BOTH],
  ["METADATA", "zone = eu\r\nrole = web\r\n", BOTH],
  ["METADATA", "zone=eu,\nrole=web,", BOTH],
  ["METADATA", '"zone=eu,role=web"', BOTH],
  ["METADATA", "zones=a,b,url=x?y=1", { info: { metadata: { zones: "a,b", url: "x?y=1" } } }],
  ["CLUSTER", "prod\r", { cluster: "prod" }],
  ["CLUSTER", "\ufeff'prod' ", { cluster: "prod" }],
  ["SEEDS", "a, b:7947,", SEEDS],
  ["SEEDS", "tcp://a;http://b:7947/", SEEDS],
  ["SEEDS", '["a", "b:7947"]', SEEDS],
  ["SEEDS", "[::1] [::2]", { seeds: ["[::1]:7946", "[::2]:7946"] }],
  ["LISTEN", ":7000", { address: "0.0.0.0:7000" }],
  ["LISTEN", "[::]", { address: "[::]:7946" }],
  ["ADVERTISE", "10.0.0.5", { advertiseAddress: "10.0.0.5:0" }],
  ["PING_PERIOD", "1.1 s", { pingPeriodMs: 1_100 }],
  ["DEAD_RETENTION", "1h 30 Minutes", { deadRetentionMs: 5_400_000 }],
  ["DEAD_RETENTION", "1 d", { deadRetentionMs: 86_400_000 }],
  ["PROFILE", "WAN", { profile: "wan" }],
  ["MIN_MEMBERS", " 3", { minMembers: 3 }],
  ["LIMITS", "maxMembers=2_000 maxSeeds=3", { limits: { maxMembers: 2_000, maxSeeds: 3 } }],
  ["KEYS", `${KEY}, ${KEY}\n`, { keys: [KEY, KEY] }],
])("optionsFromEnv parses GOSSIP_%s=%j into the corresponding option", (name, text, options) => {
  expect(optionsFromEnv({ [`GOSSIP_${name}`]: text })).toMatchObject(options);
});

test("optionsFromEnv does not split a Kubernetes selector in GOSSIP_SEEDS at the selector's commas", () => {
  const GOSSIP_SEEDS = "a,k8s://app=shop,tier!=db?port=7000,srv://_gossip._tcp.shop";
  const { seeds = [] } = optionsFromEnv({ GOSSIP_SEEDS });
  expect(seeds.map((seed) => (typeof seed === "string" ? seed : seed.name))).toEqual([
    "a:7946",
    "k8s://app=shop,tier!=db",
    "srv://_gossip._tcp.shop",
  ]);
});

test.each([
  ["PING_PERIOD", "1,5 s", /duration with its unit/],
  ["PING_PERIOD", "5", /duration with its unit/],
  ["MIN_MEMBERS", "1.000", /plain digits/],
  ["LIMITS", "maxMembers=", /whole number/],
  ["SEEDS", "https://a", /host:port to dial/],
  ["SEEDS", "fd77::1:7946", /in brackets/],
  ["SEEDS", "k8s://app=shop?prot=1", /k8s:\/\/app=shop\?port=/],
  ["METADATA", "zone", /key=value/],
  ["NAME", "M\ufffdller", /UTF-8/],
  ["KEYS", "", /is empty/],
  ["KEYS", KEY.slice(4), /32 random bytes.*\(it is \[hidden]\)$/],
])(
  "optionsFromEnv rejects GOSSIP_%s=%j with an error that names the variable",
  (name, text, cause) => {
    const read = () => optionsFromEnv({ [`GOSSIP_${name}`]: text });
    expect(read).toThrow(cause);
    expect(read).toThrow(`GOSSIP_${name} `);
  },
);

describe("probable mistakes in environment variables", () => {
  test.each([
    [{ GOSSIP_KEY: KEY }, /^GOSSIP_KEY is not a setting: is it GOSSIP_KEYS\?$/],
    [{ GOSSIP_DATADIR: "data", GOSSIP_PORT: "tcp://10.0.0.1:7946" }, /is it GOSSIP_DATA_DIR\?$/],
    [{ GOSSIP_MIN_MEMBER: "2" }, /is it GOSSIP_MIN_MEMBERS\?$/],
    [{ GOSSIP_PING_PERIOD_MS: "500" }, /is it GOSSIP_PING_PERIOD\?$/],
    [{ gossip_keys: KEY }, /is it GOSSIP_KEYS\?$/],
    [{ "\ufeffGOSSIP_KEYS": KEY }, /GOSSIP_KEYS, but.*byte-order mark/],
    [{ "\ufeff# Secrets\nGOSSIP_KEYS": KEY }, /GOSSIP_KEYS, but.*byte-order mark/],
    [{ "\u00ef\u00bb\u00bfGOSSIP_KEYS": KEY }, /GOSSIP_KEYS, but.*U\+00EF/],
    [{ "GOS\u200bSIP_KE\u00adYS": KEY }, /GOSSIP_KEYS, but.*U\+200B/],
    [{ "GOSSIP_KEYS ": KEY }, /GOSSIP_KEYS, but.*U\+0020/],
    [{ "\u00a0GOSSIP_TLS_CA": "ca.pem" }, /GOSSIP_TLS_CA, but.*U\+00A0/],
    [{ "export GOSSIP_SEEDS": "a" }, /GOSSIP_SEEDS, but.*U\+0020/],
    [{ "\rGOSSIP_DEV": "true" }, /GOSSIP_DEV, but.*U\+000D/],
    [{ '"GOSSIP_KEYS"': KEY }, /GOSSIP_KEYS, but.*U\+0022/],
    [{ "GOSSIP-KEYS": KEY }, /GOSSIP_KEYS, but.*U\+002D/],
    [{ [`GOSSIP_KEYS: ${KEY.slice(0, -1)}`]: "" }, /^(?!.*BwcH).*GOSSIP_KEYS/],
    [{ "\ufeffGOSSIP_NAME": "a", "\ufeffPORT": "1", "MY_GOSSIP_KEYS ": KEY }, /GOSSIP_NAME/],
    [{ GOSSIP_DEV: "maybe" }, /true or false/],
  ])("optionsFromEnv refuses a misspelt variable (case %#)", (variables, text) => {
    expect(() => optionsFromEnv(variables)).toThrow(text);
  });

  test.each([
    [{ GOSSIP_METADATA: "zone=eu role=web" }, /all after zone= is one value/],
    [{ GOSSIP_METADATA: "zone=eu;role=web" }, /all after zone= is one value/],
    [{ GOSSIP_ENCRYPTION_KEY: KEY, GOSSIP_SERVICE_HOST: "10.0.0.1" }, /is it GOSSIP_KEYS\?$/],
    [{ GOSSIP_CLUSTER_NAME: "shop" }, /is it GOSSIP_CLUSTER\?$/],
    [{ GOSSIP_PORT: "7947" }, /is it GOSSIP_LISTEN\?$/],
    [{ GOSSIP_KEYFILE: "/run/keys" }, /is it GOSSIP_KEYS_FILE\?$/],
    [{ GOSSIP_ADVERTISE_ADDRESS: "10.0.0.1:7946" }, /is it GOSSIP_ADVERTISE\?$/],
  ])(
    "optionsFromEnv emits one warning for a name that hints at a setting, or doubtful GOSSIP_METADATA (case %#)",
    (variables, text) => {
      const warn = vi.spyOn(process, "emitWarning").mockReturnValue();
      onTestFinished(() => warn.mockRestore());
      optionsFromEnv(variables);
      expect(warn).toHaveBeenCalledExactlyOnceWith(expect.stringMatching(text), "GossipWarning");
    },
  );
});

test("formatting a duration and parsing the text returns the same value", () => {
  for (const ms of [0, 1, 999, 1_000, 1_234, 1_500, 100_000, 5_400_000, 95_040_000, 2 ** 31 - 1]) {
    expect(durationMsOf(durationText(ms))).toBe(ms);
  }
});

test("a shared key that is pasted into the wrong variable is redacted in the error message", () => {
  expect(() => optionsFromEnv({ GOSSIP_SEEDS: KEY })).toThrow(/GOSSIP_SEEDS.*\[hidden\]/);
});
