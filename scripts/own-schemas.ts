// The JSON schemas of the commands that ask no agent. Tests hold what the commands print to them.

/** A JSON schema. */
export type JsonSchema = Readonly<Record<string, unknown>>;
type Fields = Readonly<Record<string, JsonSchema>>;

const TEXT = { type: "string" };
const TIME = { type: "string", format: "date-time" };
const NUMBER = { type: "number" };
const FLAG = { type: "boolean" };

function list(items: JsonSchema): JsonSchema {
  return { type: "array", items };
}

function map(additionalProperties: JsonSchema): JsonSchema {
  return { type: "object", additionalProperties };
}

function object(required: Fields, optional: Fields = {}): JsonSchema {
  return {
    type: "object",
    properties: { ...required, ...optional },
    required: Object.keys(required),
  };
}

const CERTIFICATE = object(
  {
    cert: TEXT,
    name: TEXT,
    issuer: TEXT,
    isAuthority: FLAG,
    hosts: list(TEXT),
    peers: list(TEXT),
    notBefore: TIME,
    notAfter: TIME,
    fingerprint: TEXT,
  },
  { key: TEXT },
);

const DEMO_AGENT = object({ name: TEXT, address: TEXT, admin: TEXT, pid: NUMBER, isRunning: FLAG });
const DEMO_LINES = [
  object({ type: { const: "dashboard" }, url: TEXT, agent: TEXT, pid: NUMBER }),
  object({
    type: { const: "step" },
    step: TEXT,
    round: NUMBER,
    text: TEXT,
    afterMs: NUMBER,
    agents: list(DEMO_AGENT),
  }),
  object({ type: { const: "end" }, text: TEXT }),
];

/** By the command, as it is typed after `gossip`. All commands under `certs` print the same. */
export const OWN_SCHEMAS = {
  version: object({ gossip: TEXT, node: TEXT, platform: TEXT }),
  "agent --check": map(object({ value: {}, from: TEXT })),
  certs: CERTIFICATE,
  demo: { oneOf: DEMO_LINES },
};
