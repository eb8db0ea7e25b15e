// Converts admin responses to plain JSON: `live` and `"2"`, where protocol buffers have
// `MEMBER_STATUS_LIVE` and `{ "text": "2" }`.

import {
  type DescEnum,
  type DescField,
  type DescMessage,
  type JsonObject,
  type JsonValue,
  type MessageShape,
  ScalarType,
  toJson,
} from "@bufbuild/protobuf";
import { MetadataValueSchema, ValueSchema } from "../../gen/gossip/admin/v1/admin_pb.js";

const WHOLE_NUMBERS: ReadonlySet<ScalarType> = new Set([
  ScalarType.INT64,
  ScalarType.UINT64,
  ScalarType.SINT64,
  ScalarType.FIXED64,
  ScalarType.SFIXED64,
]);

/**
 * Converts a message to JSON, including the fields that have their default value. Enums become words, metadata becomes
 * plain values, and bytes become `{ "base64": … }`.
 */
export function plainJson<S extends DescMessage>(schema: S, message: MessageShape<S>): JsonObject {
  const json = plainMessage(schema, toJson(schema, message, { alwaysEmitImplicit: true }));
  return json as JsonObject;
}

/**
 * Whether this protobuf message type appears in the JSON output as a single value, such as a time, rather than as an
 * object.
 */
export function isPlainValue({ typeName }: DescMessage): boolean {
  return typeName.startsWith("google.protobuf.") || isTextOrBytes(typeName);
}

function isTextOrBytes(typeName: string): boolean {
  return typeName === MetadataValueSchema.typeName || typeName === ValueSchema.typeName;
}

function plainMessage(schema: DescMessage, json: JsonValue): JsonValue {
  if (typeof json !== "object" || json === null || Array.isArray(json)) return json;
  if (isTextOrBytes(schema.typeName)) {
    const { text, json: value, data } = json;
    if (data !== undefined) return { base64: data };
    return schema.typeName === ValueSchema.typeName ? (value ?? null) : (text ?? "");
  }
  if (isPlainValue(schema)) return json;
  const plain: JsonObject = {};
  const fields = new Map(schema.fields.map((field) => [field.jsonName, field]));
  for (const [name, value] of Object.entries(json)) {
    const field = fields.get(name);
    plain[name] = field === undefined ? value : plainField(field, value);
  }
  return plain;
}

function plainField(field: DescField, json: JsonValue): JsonValue {
  const each = (value: JsonValue): JsonValue => {
    if (field.message !== undefined) return plainMessage(field.message, value);
    if (field.enum !== undefined) return plainEnum(field.enum, value);
    return plainScalar(field.scalar, value);
  };
  if (field.fieldKind === "list" && Array.isArray(json)) return json.map(each);
  if (field.fieldKind === "map" && typeof json === "object" && json !== null) {
    return Object.fromEntries(Object.entries(json).map(([key, value]) => [key, each(value)]));
  }
  return each(json);
}

function plainEnum({ sharedPrefix = "" }: DescEnum, json: JsonValue): JsonValue {
  if (typeof json !== "string") return json;
  return json.slice(sharedPrefix.length).toLowerCase().replaceAll("_", "-");
}

/**
 * Converts a 64-bit integer, which protobuf JSON writes as a string, back to a number if it is a safe integer. Other
 * values are returned unchanged.
 */
function plainScalar(type: ScalarType | undefined, json: JsonValue): JsonValue {
  const isNumber = type !== undefined && WHOLE_NUMBERS.has(type) && typeof json === "string";
  return isNumber && Number.isSafeInteger(Number(json)) ? Number(json) : json;
}
