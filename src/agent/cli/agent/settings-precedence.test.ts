import { expect, test } from "vitest";
import { gatherSettings, refuseMistypedVariables } from "./settings-precedence.js";

test.each(["\ufeffGOSSIP_KEYS", "export GOSSIP_KEYS", "GOSSIP_\u200bKEYS", "GOSSIP_KEY"])(
  "an agent refuses the variable %j, unless GOSSIP_KEYS is set too",
  (name) => {
    expect(() => refuseMistypedVariables({ [name]: "secret" })).toThrow("GOSSIP_KEYS");
    refuseMistypedVariables({ [name]: "secret", GOSSIP_KEYS: "secret" });
  },
);

test("an agent accepts the variables that Kubernetes sets for a service named gossip", () => {
  const names = ["PORT", "SERVICE_HOST", "SERVICE_PORT", "PORT_7946_TCP", "PORT_7946_TCP_ADDR"];
  const variables = Object.fromEntries(names.map((name) => [`GOSSIP_${name}`, "1"]));
  expect(() => refuseMistypedVariables(variables)).not.toThrow();
});

test.each(["PORT", "HOST", "URL"])(
  "an agent accepts GOSSIP_REDIS_%s, which names a server",
  (name) => {
    expect(() => refuseMistypedVariables({ [`GOSSIP_REDIS_${name}`]: "1" })).not.toThrow();
  },
);

test.each([
  ["GOSSIP_MAX_BYTES", "GOSSIP_REDIS_MAX_BYTES"],
  ["GOSSIP_MAXMEMORY", "GOSSIP_REDIS_MAX_BYTES"],
  ["GOSSIP_REDIS_MAXMEMORY_POLICY", "GOSSIP_REDIS_WHEN_FULL"],
])("an agent refuses the guess %s, and names %s", (guess, name) => {
  expect(() => refuseMistypedVariables({ [guess]: "1" })).toThrow(name);
});

test("in GOSSIP_LISTENERS, a comma separates both the events of a key and the pairs", async () => {
  const GOSSIP_LISTENERS =
    "member-joined,member-updated=./a x,y,topic:t=./b,member-left, member-failed=./c";
  const { settings } = await gatherSettings(new Map(), { GOSSIP_LISTENERS }, undefined);
  expect(settings.listeners).toEqual({
    "member-joined,member-updated": "./a x,y",
    "topic:t": "./b",
    "member-left, member-failed": "./c",
  });
});

test("an agent refuses a repeated key of --on, instead of dropping the first program", async () => {
  const flags = new Map([["listeners", ["member-joined=./a", "member-joined=./b"]]]);
  await expect(gatherSettings(flags, {}, undefined)).rejects.toThrow("member-joined twice");
});
