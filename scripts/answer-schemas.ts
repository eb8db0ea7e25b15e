// The JSON schemas of what the commands print with `--json`, by the file that each is in.

import { type DescEnum, type DescField, type DescMessage, ScalarType } from "@bufbuild/protobuf";
import { ANSWER_SHAPES } from "../src/agent/cli/output/answer-shapes.js";
import {
  GetHealthResponseSchema,
  ListMembersResponseSchema,
} from "../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { type JsonSchema, OWN_SCHEMAS } from "./own-schemas.js";

const ANY: JsonSchema = {};
const TEXT: JsonSchema = { type: "string" };
const BYTES: JsonSchema = {
  type: "object",
  properties: { base64: { type: "string", contentEncoding: "base64" } },
  required: ["base64"],
};
/** Messages that are written as one value. */
const VALUES: ReadonlyMap<string, JsonSchema> = new Map([
  ["google.protobuf.Timestamp", { type: "string", format: "date-time" }],
  ["google.protobuf.Duration", { type: "string", pattern: String.raw`^-?\d+(\.\d+)?s$` }],
  ["gossip.admin.v1.MetadataValue", { anyOf: [TEXT, BYTES] }],
  // JSON of any kind; bytes are an object with the one key base64.
  ["gossip.admin.v1.Value", ANY],
]);

/** File names, as in `members.schema.json`, with the text of each. */
export function answerSchemas(): Map<string, string> {
  const shapes = Object.entries(ANSWER_SHAPES).map(([command, { schema }]) => {
    return [command, messageSchema(schema)] as const;
  });
  const top = {
    type: "object",
    properties: {
      health: messageSchema(GetHealthResponseSchema),
      list: messageSchema(ListMembersResponseSchema),
    },
    required: ["health", "list"],
  };
  return new Map(
    [...shapes, ...Object.entries({ top, ...OWN_SCHEMAS })].map(([command, schema]) => {
      return [`${command.replaceAll(/[ -]+/g, "-")}.schema.json`, fileText(command, schema)];
    }),
  );
}

function fileText(command: string, schema: JsonSchema): string {
  const head = {
    $schema: "https://json-schema.org/draft/2020-12/schema",
    title: `gossip ${command} --json`,
  };
  return `${JSON.stringify({ ...head, ...schema }, undefined, 2)}\n`;
}

function messageSchema(message: DescMessage): JsonSchema {
  const value = VALUES.get(message.typeName);
  if (value !== undefined) return value;
  // Fields that may be absent are messages, optional ones, and those of which there is one or another.
  const required = message.fields.filter(
    (field) => field.fieldKind !== "message" && !field.oneof && !field.proto.proto3Optional,
  );
  return {
    type: "object",
    properties: Object.fromEntries(
      message.fields.map((field) => [field.jsonName, fieldSchema(field)]),
    ),
    ...(required.length > 0 && { required: required.map(({ jsonName }) => jsonName) }),
  };
}

function fieldSchema(field: DescField): JsonSchema {
  const each = valueSchema(field);
  switch (field.fieldKind) {
    case "list":
      return { type: "array", items: each };
    case "map":
      return { type: "object", additionalProperties: each };
    default:
      return each;
  }
}

function valueSchema({ message, enum: choices, scalar }: DescField): JsonSchema {
  if (message !== undefined) return messageSchema(message);
  if (choices !== undefined) return { enum: wordsOf(choices) };
  switch (scalar) {
    case ScalarType.BOOL:
      return { type: "boolean" };
    case ScalarType.STRING:
      return TEXT;
    case ScalarType.DOUBLE:
      return { type: "number" };
    case ScalarType.UINT32:
      return { type: "integer" };
    case ScalarType.UINT64:
      // As text where a number of JavaScript would not hold it.
      return { type: ["integer", "string"] };
    default:
      throw new TypeError(`no JSON schema for the scalar ${scalar}: add one`);
  }
}

function wordsOf({ values, sharedPrefix = "" }: DescEnum): string[] {
  return values.map(({ name }) => {
    return name.slice(sharedPrefix.length).toLowerCase().replaceAll("_", "-");
  });
}
