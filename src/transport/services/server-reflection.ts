// Server reflection: lists the services, and serves the descriptors that tools such as grpcurl need. The two versions
// of its protocol differ only in name.

import { ByteReader } from "../../base/protobuf/byte-reader.js";
import { ByteWriter } from "../../base/protobuf/byte-writer.js";
import { NativeFields } from "../../base/protobuf/native-fields.js";

/** The gRPC paths of the server reflection method, in both versions of its protocol. */
export const REFLECTION_METHODS: readonly string[] = [
  "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo",
  "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo",
];

/** A proto file, as reflection describes it. */
export interface ReflectedFile {
  readonly name: string;
  /** The names of the proto files that this file imports. */
  readonly imports: readonly string[];
  /** The fully qualified names of the services that this file defines. */
  readonly services: readonly string[];
  /** The fully qualified names of everything that this file defines: services, methods, messages, fields and enums. */
  readonly symbols: readonly string[];
  /** The file's serialized `FileDescriptorProto`, in base64. */
  readonly descriptor: string;
}

/** The protobuf field tags of `ServerReflectionRequest`. */
const REQUEST = {
  fileByName: 0x1a,
  fileBySymbol: 0x22,
  fileByExtension: 0x2a,
  extensionNumbers: 0x32,
  listServices: 0x3a,
} as const;
/**
 * The protobuf field tags of `ServerReflectionResponse`. `FIRST_TEXT`, `SECOND_TEXT` and `FIRST_NUMBER` below are the
 * tags of fields in its nested messages.
 */
const RESPONSE = {
  request: 0x12,
  files: 0x22,
  extensions: 0x2a,
  services: 0x32,
  error: 0x3a,
} as const;
const FIRST_TEXT = 0x0a;
const SECOND_TEXT = 0x12;
const FIRST_NUMBER = 0x08;

/** gRPC's NOT_FOUND and INVALID_ARGUMENT. */
const NOT_FOUND = 5;
const INVALID_ARGUMENT = 3;

/**
 * What one reflection request asks for. If the request sets several fields, the last wins, as in any protobuf oneof.
 */
interface ReflectionRequest {
  readonly tag: number;
  /** A file or symbol name. For an extension, the name of the extended message. */
  readonly name: string;
}

/** Answers the reflection requests of gRPC tools for a set of proto files. */
export class ServerReflection {
  readonly #services: readonly string[];
  readonly #filesByName = new Map<string, ReflectedFile>();
  readonly #filesBySymbol = new Map<string, ReflectedFile>();

  /** Indexes the proto files by name and by symbol. `files` must also include every file that one of them imports. */
  constructor(files: readonly ReflectedFile[]) {
    this.#services = files.flatMap(({ services }) => services).sort();
    for (const file of files) {
      this.#filesByName.set(file.name, file);
      for (const symbol of file.symbols) this.#filesBySymbol.set(symbol, file);
    }
  }

  /** Answers a request, possibly with an error response. Returns undefined if the request is malformed. */
  answer(message: Uint8Array): Uint8Array | undefined {
    let asked: ReflectionRequest | undefined;
    try {
      asked = readRequest(message);
    } catch {
      return undefined;
    }
    const writer = new ByteWriter();
    writer.bytes(RESPONSE.request, message);
    this.#answerTo(asked, writer);
    return writer.kept();
  }

  #answerTo(asked: ReflectionRequest | undefined, writer: ByteWriter): void {
    const { tag, name = "" } = asked ?? {};
    switch (tag) {
      case REQUEST.listServices:
        this.#writeServices(writer);
        return;
      case REQUEST.fileByName:
        this.#writeFile(this.#filesByName.get(name), name, writer);
        return;
      case REQUEST.fileBySymbol:
        this.#writeFile(this.#filesBySymbol.get(name), name, writer);
        return;
      case REQUEST.fileByExtension:
        writeFailure(NOT_FOUND, `${name} has no extensions`, writer);
        return;
      case REQUEST.extensionNumbers:
        if (this.#filesBySymbol.has(name))
          writeMessage(RESPONSE.extensions, FIRST_TEXT, name, writer);
        else writeFailure(NOT_FOUND, `${name} is unknown to this server`, writer);
        return;
      default:
        writeFailure(INVALID_ARGUMENT, "the reflection request is empty", writer);
    }
  }

  #writeServices(writer: ByteWriter): void {
    const start = writer.open(RESPONSE.services);
    for (const name of this.#services) writeMessage(FIRST_TEXT, FIRST_TEXT, name, writer);
    writer.close(start);
  }

  /** Writes the descriptors of the file and all its transitive imports, or an error if the file is unknown. */
  #writeFile(file: ReflectedFile | undefined, name: string, writer: ByteWriter): void {
    if (file === undefined) {
      writeFailure(NOT_FOUND, `${name} is unknown to this server`, writer);
      return;
    }
    const files = new Set<ReflectedFile>([file]);
    // The loop also visits the files added during it.
    for (const { imports } of files) {
      for (const imported of imports) {
        const next = this.#filesByName.get(imported);
        if (next !== undefined) files.add(next);
      }
    }
    const start = writer.open(RESPONSE.files);
    for (const { descriptor } of files) writer.bytes(FIRST_TEXT, Buffer.from(descriptor, "base64"));
    writer.close(start);
  }
}

/**
 * Decodes a reflection request. Returns undefined if it asks for nothing, and throws if the bytes are not valid
 * protobuf.
 */
function readRequest(message: Uint8Array): ReflectionRequest | undefined {
  const reader = new ByteReader(message);
  let asked: ReflectionRequest | undefined;
  while (reader.position < message.length) {
    const tag = reader.uint32();
    if (tag === REQUEST.fileByExtension) {
      const end = reader.size() + reader.position;
      asked = { tag, name: new NativeFields(reader, end).text(FIRST_TEXT) };
      reader.position = end;
    } else if (Object.values(REQUEST).some((known) => known === tag)) {
      asked = { tag, name: reader.text(reader.size()) };
    } else reader.skip(tag);
  }
  return asked;
}

/** Writes a nested message that has a single text field. */
function writeMessage(tag: number, field: number, text: string, writer: ByteWriter): void {
  const start = writer.open(tag);
  writer.text(field, text);
  writer.close(start);
}

function writeFailure(code: number, text: string, writer: ByteWriter): void {
  const start = writer.open(RESPONSE.error);
  writer.number(FIRST_NUMBER, code);
  writer.text(SECOND_TEXT, text);
  writer.close(start);
}
