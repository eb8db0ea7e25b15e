// Formats signatures and types as TypeScript, and finds the types and fields that they contain.

import {
  type DeclarationReflection,
  makeRecursiveVisitor,
  type ParameterReflection,
  type Reflection,
  ReflectionKind,
  type SignatureReflection,
  type SomeType,
  UnionType,
} from "typedoc";
import { GOSSIP_ERROR_CODES } from "../../src/base/core/errors.js";
import { REJECTION_REASONS } from "../../src/base/core/rejection.js";

const LINE_LENGTH = 100;

/** TypeDoc's own text omits `new` and some brackets, and spells out the unions that are derived from a list. */
export function typeText(type: SomeType): string {
  if (type.type === "intersection") {
    const needsBrackets = (part: SomeType) => part.type === "union" || part.declaration?.signatures;
    return type.types
      .map((part) => (needsBrackets(part) ? `(${typeText(part)})` : typeText(part)))
      .join(" & ");
  }
  const isClass = type.declaration?.signatures?.[0].kindOf(ReflectionKind.ConstructorSignature);
  return `${isClass ? "new " : ""}${type}`
    .replace(`"${GOSSIP_ERROR_CODES.join('" | "')}"`, "GossipErrorCode")
    .replace(`"${REJECTION_REASONS.join('" | "')}"`, "RejectionReason")
    .replaceAll("<ArrayBufferLike>", "");
}

/** TypeDoc shortens `[Symbol.asyncDispose]`, and has a placeholder for a destructured parameter. */
export function nameOf({ name }: Reflection): string {
  return name.replace("[", "[Symbol.").replace("__namedParameters", "options");
}

export function signatureText(signature: SignatureReflection): string {
  const { parent, parameters = [], type } = signature;
  const modifier = parent.flags.isStatic ? "static " : "";
  const prefix = parent.kindOf(ReflectionKind.Constructor) ? "new " : modifier;
  const head = `${prefix}${nameOf(signature)}${parent.flags.isOptional ? "?" : ""}${typeParametersText(signature)}`;
  const list = parameters.map(parameterText);
  const line = `${head}(${list.join(", ")}): ${typeText(type)}`;
  if (line.length <= LINE_LENGTH || list.length === 0) return line;
  return `${head}(\n${list.map((text) => `  ${text},\n`).join("")}): ${typeText(type)}`;
}

function parameterText(parameter: ParameterReflection): string {
  const { flags, type, defaultValue } = parameter;
  const name = nameOf(parameter);
  // TypeDoc writes "..." for a default that is not a literal.
  if (defaultValue && !["{}", "..."].includes(defaultValue))
    return `${name}: ${typeText(type)} = ${defaultValue}`;
  return `${flags.isRest ? "..." : ""}${name}${flags.isOptional || defaultValue ? "?" : ""}: ${typeText(type)}`;
}

export function typeParametersText({
  typeParameters,
}: DeclarationReflection | SignatureReflection): string {
  return typeParameters?.length ? `<${typeParameters.map(({ name }) => name).join(", ")}>` : "";
}

/** Appends a type to the head of its declaration. A long union gets one line for each member. */
export function declarationText(head: string, type: SomeType): string {
  const line = `${head} ${typeText(type)}`;
  if (line.length <= LINE_LENGTH) return line;
  if (type.type !== "union")
    return line.replace(/& \((.*)\)$/, "& ( | $1\n)").replaceAll(" | {", "\n  | {");
  return [head, ...type.types.map(typeText)].join("\n  | ");
}

/** The type of a property, without the `undefined` that a question mark implies. */
export function propertyType({ type, getSignature, flags }: DeclarationReflection): SomeType {
  if (!flags.isOptional || type?.type !== "union") return type ?? getSignature.type;
  const types = type.types.filter((member) => `${member}` !== "undefined");
  return types.length === 1 ? types[0] : new UnionType(types);
}

export function typesOf({ parameters = [], type }: SignatureReflection): SomeType[] {
  return [...parameters.map((parameter) => parameter.type), type];
}

/** The declarations that these types name. */
export function referencesIn(types: readonly SomeType[]): Reflection[] {
  const found = new Set<Reflection>();
  const visitor = makeRecursiveVisitor({
    reference: ({ reflection }) => void (reflection && found.add(reflection)),
    reflection({ declaration: { signatures = [], children = [] } }) {
      for (const type of [...signatures.flatMap(typesOf), ...children.map((field) => field.type)])
        type?.visit(visitor);
    },
  });
  for (const type of types) type?.visit(visitor);
  return [...found];
}

/** The fields of the object literals in a type, if they have a doc comment. */
export function commentedFieldsIn(type: SomeType | undefined): DeclarationReflection[] {
  const fields: DeclarationReflection[] = [];
  type?.visit(
    makeRecursiveVisitor({
      reflection: ({ declaration }) => void fields.push(...(declaration.children ?? [])),
    }),
  );
  return fields.filter(({ comment }) => comment !== undefined);
}
