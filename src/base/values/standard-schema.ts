// The Standard Schema interface (https://standardschema.dev), which valibot, zod, arktype and others implement. Only
// the parts that this package uses are declared.

import { GossipError } from "../core/errors.js";
import { thrownText } from "../core/thrown.js";
import { quotingError } from "../input/refusals.js";

/** A schema of any library that follows Standard Schema. */
export interface StandardSchema<Input = unknown, Output = Input> {
  readonly "~standard": {
    readonly version: 1;
    readonly vendor: string;
    /** Checks a value, and returns the schema's output or the issues. */
    readonly validate: (value: unknown) => SchemaResult<Output> | Promise<SchemaResult<Output>>;
    readonly types?: { readonly input: Input; readonly output: Output } | undefined;
  };
}

/** The result of a validation: the schema's output, or the issues. */
export type SchemaResult<Output> =
  | { readonly value: Output; readonly issues?: undefined }
  | { readonly issues: readonly SchemaIssue[] };

/** A validation problem: its message, and the path to the affected part of the value. */
export interface SchemaIssue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
}

/** The input type of a schema. */
export type SchemaInput<Schema extends StandardSchema> = NonNullable<
  Schema["~standard"]["types"]
>["input"];

/** The output type of a schema, after validation and any transforms. */
export type SchemaOutput<Schema extends StandardSchema> = NonNullable<
  Schema["~standard"]["types"]
>["output"];

/**
 * Validates a `schema` option.
 *
 * @throws GossipError INVALID_OPTION unless the option is a schema or undefined.
 */
export function checkSchema(schema: StandardSchema | undefined, option = "schema"): void {
  if (schema === undefined || typeof schema?.["~standard"]?.validate === "function") return;
  const message = `${option} must be a Standard Schema, such as one of zod or valibot. For JSON without checks, pass codec: json()`;
  throw new GossipError("INVALID_OPTION", message);
}

/**
 * Validates a value with a schema. If the schema itself throws or rejects, the error is wrapped in an INVALID_VALUE
 * error.
 */
export function validate(
  schema: StandardSchema,
  value: unknown,
): SchemaResult<unknown> | Promise<SchemaResult<unknown>> {
  try {
    const result = schema["~standard"].validate(value);
    return "then" in result ? Promise.resolve(result).catch(onSchemaThrew) : result;
  } catch (error) {
    return onSchemaThrew(error);
  }
}

function onSchemaThrew(cause: unknown): never {
  const message = `the schema threw instead of reporting an issue: ${thrownText(cause)}`;
  throw quotingError("the schema threw", message, { cause });
}

/** A readable description of a value's issues. */
export function issuesText(issues: readonly SchemaIssue[]): string {
  return issues
    .map(({ message, path = [] }) => {
      const keys = path.map((part) => String(typeof part === "object" ? part.key : part));
      return keys.length === 0 ? message : `${keys.join(".")}: ${message}`;
    })
    .join("; ");
}
