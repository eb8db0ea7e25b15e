// Checks that the --json output of CLI commands matches their JSON schemas, with randomly generated answers from an
// agent.

import {
  create,
  type DescField,
  type DescMessage,
  type Message,
  ScalarType,
} from "@bufbuild/protobuf";
import { Ajv2020 } from "ajv/dist/2020.js";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { answerSchemas } from "../../../scripts/answer-schemas.js";
import { ANSWER_SHAPES, type AnswerShape } from "../../../src/agent/cli/output/answer-shapes.js";
import { plainJson } from "../../../src/agent/cli/output/plain-json.js";
import { gossip } from "../../support/command.js";
import { printedJson } from "../../support/printed-json.js";

const SCHEMAS = answerSchemas();
const SHAPES: readonly (readonly [string, AnswerShape])[] = Object.entries(ANSWER_SHAPES);

/** Generates protobuf messages of type `desc`, each with a random subset of its fields set. */
function messages(desc: DescMessage): fc.Arbitrary<Message> {
  if (desc.typeName === "google.protobuf.Value") {
    const kinds = [
      fc.record({ case: fc.constant("stringValue"), value: fc.string() }),
      fc.record({ case: fc.constant("boolValue"), value: fc.boolean() }),
    ];
    return fc.oneof(...kinds).map((kind) => create(desc, { kind }));
  }
  const plain = desc.fields.filter(({ oneof }) => oneof === undefined);
  const fields = plain.map((field) => [field.localName, values(field)] as const);
  const choices = desc.oneofs.map((oneof) => {
    const cases = oneof.fields.map((field) => {
      return values(field).map((value) => ({ case: field.localName, value }));
    });
    return [oneof.localName, fc.oneof(...cases)] as const;
  });
  const all = Object.fromEntries([...fields, ...choices]);
  return fc.record(all, { requiredKeys: [] }).map((init) => create(desc, init));
}

function values(field: DescField): fc.Arbitrary<unknown> {
  const each = one(field);
  if (field.fieldKind === "list") return fc.array(each, { maxLength: 3 });
  if (field.fieldKind === "map") return fc.dictionary(fc.string(), each, { maxKeys: 3 });
  return each;
}

function one({ message, enum: choices, scalar }: DescField): fc.Arbitrary<unknown> {
  if (message !== undefined) return messages(message);
  if (choices !== undefined) return fc.constantFrom(...choices.values.map(({ number }) => number));
  switch (scalar) {
    case ScalarType.BOOL:
      return fc.boolean();
    case ScalarType.STRING:
      return fc.string();
    case ScalarType.BYTES:
      return fc.uint8Array({ maxLength: 9 });
    case ScalarType.DOUBLE:
      return fc.double({ noNaN: true, noDefaultInfinity: true });
    case ScalarType.INT64:
      return fc.bigInt(0n, 1_000_000_000n);
    case ScalarType.UINT64:
      return fc.bigInt(0n, 2n ** 64n - 1n);
    default:
      return fc.nat(999_999_999);
  }
}

test.each(SHAPES)(
  "the output of `gossip %s --json` matches its JSON schema",
  async (command, { schema, rows }) => {
    const text = SCHEMAS.get(`${command.replaceAll(/[ -]+/g, "-")}.schema.json`) ?? "";
    const validate = new Ajv2020({ validateFormats: false, allowUnionTypes: true }).compile(
      JSON.parse(text),
    );
    if (rows !== undefined) expect(schema.fields.map(({ jsonName }) => jsonName)).toContain(rows);
    await fc.assert(
      fc.property(messages(schema), (message) => {
        const json: unknown = JSON.parse(JSON.stringify(plainJson(schema, message)));
        expect(validate(json), JSON.stringify([validate.errors, json])).toBe(true);
      }),
    );
  },
);

test("the output of `gossip version --json` matches its JSON schema", async () => {
  const { stdout } = await gossip(["version", "--json"]);
  expect(printedJson("version", stdout)).toMatchObject({ node: process.version });
});
