// The files that a command is told to read, as text: files or pipes, and never without a bound.

import {
  readRegularFile,
  readSecretFile,
  savedText,
  strictPem,
  thrownText,
} from "gossip/internal/peer.js";
import { CommandFailed } from "./command-failed.js";
import { pipeText } from "./pipe-text.js";

/** A file of settings is far smaller. */
const MAX_TEXT_BYTES = 1_048_576;

/** What is wrong with a file, in words that go on from its name; or its text. */
export type FileText =
  | { readonly type: "text"; readonly text: string }
  | { readonly type: "fault"; readonly fault: string; readonly cause?: unknown };

/** Reads a file that a user named, of which a link may be the name. */
export async function fileText(path: string): Promise<FileText> {
  try {
    const piped = await pipeText(path, MAX_TEXT_BYTES);
    if (piped !== undefined) return piped;
    const rule = { maxBytes: MAX_TEXT_BYTES, followsLinks: true };
    const reading = await readRegularFile(path, rule);
    if (reading.type === "unfit") return { type: "fault", fault: reading.fault };
    return { type: "text", text: savedText(reading.bytes) };
  } catch (cause) {
    return { type: "fault", fault: `cannot be read (${thrownText(cause)})`, cause };
  }
}

/** The text of a file with a key, a certificate or a token; fails with its fault and that advice. */
export async function readText(path: string, advice: string): Promise<string> {
  const piped = await pipeText(path, MAX_TEXT_BYTES).catch(() => undefined);
  if (piped?.type === "text") return strictPem(piped.text);
  if (piped !== undefined) throw new CommandFailed(`${path} ${piped.fault}: ${advice}`);
  const reading = await readSecretFile(path);
  if (reading.type === "read") return strictPem(savedText(reading.bytes));
  throw new CommandFailed(`${reading.fault}: ${advice}`, { cause: reading.cause });
}
