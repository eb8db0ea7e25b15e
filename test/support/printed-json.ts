// Parses the output of a command that ran with `--json`, and validates it against the command's schema.

import { Ajv2020 } from "ajv/dist/2020.js";
import { expect } from "vitest";
import { OWN_SCHEMAS } from "../../scripts/own-schemas.js";

const ajv = new Ajv2020({ validateFormats: false });

/** Returns the parsed value. Fails the test if it does not match the schema of `command`. */
export function printedJson(command: keyof typeof OWN_SCHEMAS, text: string): unknown {
  const value: unknown = JSON.parse(text);
  const isValid = ajv.validate(OWN_SCHEMAS[command], value);
  expect(isValid, ajv.errorsText()).toBe(true);
  return value;
}
