// Builds the reflection data of a proto file from its generated code.

import { type DescFile, toBinary } from "@bufbuild/protobuf";
import { nestedTypes } from "@bufbuild/protobuf/reflect";
import { FileDescriptorProtoSchema } from "@bufbuild/protobuf/wkt";
import type { ReflectedFile } from "gossip/internal/peer.js";

/** Describes one file. Its imports have to be added separately. */
export function reflectedFile(file: DescFile): ReflectedFile {
  return {
    name: file.proto.name,
    imports: file.dependencies.map(({ proto }) => proto.name),
    services: file.services.map(({ typeName }) => typeName),
    symbols: Array.from(nestedTypes(file)).flatMap((type) =>
      type.kind === "extension"
        ? []
        : [type.typeName, ...partsOf(type).map(({ name }) => `${type.typeName}.${name}`)],
    ),
    descriptor: Buffer.from(toBinary(FileDescriptorProtoSchema, file.proto)).toString("base64"),
  };
}

type NamedType = ReturnType<typeof nestedTypes> extends Iterable<infer Type> ? Type : never;

function partsOf(type: Exclude<NamedType, { kind: "extension" }>): readonly { name: string }[] {
  switch (type.kind) {
    case "service":
      return type.methods;
    case "message":
      return type.fields;
    case "enum":
      return [];
    default:
      return type satisfies never;
  }
}
