// Reads the value that a command sends from its argument, a file or standard input, as JSON or bytes.

import { fstatSync } from "node:fs";
import type { MessageInitShape } from "@bufbuild/protobuf";
import type { Command } from "commander";
import { readRegularFile, thrownText } from "gossip/internal/peer.js";
import { valueMessage } from "../../admin/common/values.js";
import type { ValueSchema } from "../../gen/gossip/admin/v1/admin_pb.js";
import { CommandFailed } from "./command-failed.js";
import { jsonOrBytes } from "./json-or-bytes.js";
import { usage } from "./usage.js";

/**
 * The size limit of a value that a command reads from a file or from standard input. It equals the default size limit
 * of one admin request.
 */
const MAX_VALUE_BYTES = 1_048_576;

/** The flags of a command that sends a value. */
export interface ValueFlags {
  readonly file?: string;
  readonly raw?: true;
}

/** Adds the `[value]` argument and the `--file` and `--raw` flags to a command that sends a value. */
export function addValueArguments(command: Command): Command {
  return command
    .argument(
      "[value]",
      "the value to send, as JSON if it parses and otherwise as bytes; - reads standard input",
    )
    .option("--file <file>", "send the contents of this file")
    .option("--raw", "send the value as bytes, even if it is JSON");
}

/**
 * Reads the value from the argument, `--file` or standard input, and converts it to a message. At most one source may
 * be given.
 */
export async function givenValue(
  text: string | undefined,
  { file, raw }: ValueFlags,
): Promise<MessageInitShape<typeof ValueSchema>> {
  if (text !== undefined && file !== undefined) {
    throw usage("a value and --file cannot both be sent: give one of them");
  }
  if (text === undefined && file === undefined) {
    // No value was given. If input is piped in, warn but do not read it: reading standard input unasked could hang, or
    // consume the calling script's input.
    if (hasPipedInput()) warn("no value is sent: to send the standard input, give - as the value");
    return {};
  }
  const source = file ?? (text === "-" ? text : undefined);
  const bytes = source === undefined ? Buffer.from(text ?? "") : await bytesOf(source);
  if (raw === true) return valueMessage(bytes);
  let isJson = false;
  const value = jsonOrBytes(bytes, (number) => {
    isJson = true;
    warn(
      `JSON would change the number ${number}, so the value is sent as bytes, which a schema refuses: put the number in quotes, or give --raw`,
    );
  });
  if (source === undefined && value === bytes && !isJson && /^\s*[[{]/.test(text ?? "")) {
    throw usage(
      "the value looks like JSON but does not parse: correct it, or send it as it is with --raw",
    );
  }
  return valueMessage(value);
}

/** Like `givenValue`, but throws a usage error if no value is given. */
export async function requiredValue(
  text: string | undefined,
  flags: ValueFlags,
): Promise<MessageInitShape<typeof ValueSchema>> {
  if (text === undefined && flags.file === undefined) {
    throw usage("there is no value: give one, or --file, or - for the standard input");
  }
  return await givenValue(text, flags);
}

export function warnIfBytes(value: MessageInitShape<typeof ValueSchema>, flags: ValueFlags): void {
  if (value.kind?.case === "data" && flags.raw !== true) {
    warn(
      `the value is not JSON and is stored as bytes, which most schemas refuse: write a string as '"text"', or give --raw`,
    );
  }
}

function warn(message: string): void {
  console.error(`warning: ${message}`);
}

function hasPipedInput(): boolean {
  try {
    const input = fstatSync(0);
    return input.isFIFO() || input.isSocket() || (input.isFile() && input.size > 0);
  } catch {
    return false;
  }
}

async function bytesOf(file: string): Promise<Uint8Array> {
  if (file === "-") return await standardInput();
  const advice = "name a file with the value to send, or - for the standard input";
  try {
    const rule = { maxBytes: MAX_VALUE_BYTES, followsLinks: true };
    const reading = await readRegularFile(file, rule);
    if (reading.type !== "unfit") return reading.bytes;
    throw new CommandFailed(`${file} ${reading.fault}: ${advice}`);
  } catch (cause) {
    if (cause instanceof CommandFailed) throw cause;
    throw new CommandFailed(`${file} cannot be read (${thrownText(cause)}): ${advice}`, { cause });
  }
}

async function standardInput(): Promise<Uint8Array> {
  const chunks: Buffer[] = [];
  let byteLength = 0;
  for await (const chunk of process.stdin as AsyncIterable<Buffer>) {
    chunks.push(chunk);
    byteLength += chunk.length;
    if (byteLength > MAX_VALUE_BYTES) {
      throw new CommandFailed(
        `the standard input has more than ${MAX_VALUE_BYTES} bytes: send less`,
      );
    }
  }
  return Buffer.concat(chunks);
}
