// Builds the reflection data of a proto file from its generated code.

import { type DescFile, toBinary } from "@bufbuild/protobuf";
import { nestedTypes } from "@bufbuild/protobuf/reflect";
import { FileDescriptorProtoSchema } from "@bufbuild/protobuf/wkt";
import type { ReflectedFile } from "gossip/internal/peer.js";

/** Describes one proto file for gRPC reflection. The files that it imports have to be added separately. */
export function reflectedFile(file: DescFile): ReflectedFile {
  return {
    name: file.proto.name,
    imports: file.dependencies.map(({ proto }) => proto.name),
    services: file.services.map(({ typeName }) => typeName),
    symbols: Array.from(nestedTypes(file)).flatMap((type) => {
      if (type.kind === "extension") return [];
      if (type.kind === "enum") return [type.typeName];
      const parts = type.kind === "service" ? type.methods : type.fields;
      return [type.typeName, ...parts.map(({ name }) => `${type.typeName}.${name}`)];
    }),
    descriptor: Buffer.from(toBinary(FileDescriptorProtoSchema, file.proto)).toString("base64"),
  };
}
