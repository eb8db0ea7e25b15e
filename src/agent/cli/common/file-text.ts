// Reads the files and pipes that a user names, as text of bounded size.

import {
  readRegularFile,
  readSecretFile,
  savedText,
  strictPem,
  thrownText,
} from "gossip/internal/peer.js";
import { CommandFailed } from "./command-failed.js";
import { pipeText } from "./pipe-text.js";

/** The size limit of a file. Real settings files are far smaller. */
const MAX_TEXT_BYTES = 1_048_576;

/**
 * A file's text, or the reason why it cannot be used. The reason is worded to follow the file's name in an error
 * message.
 */
export type FileText =
  | { readonly type: "text"; readonly text: string }
  | { readonly type: "fault"; readonly fault: string; readonly cause?: unknown };

/** Reads a file that a user named, following symbolic links. */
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

/** Reads a key, certificate or token file. The error message of a failure ends with `advice`. */
export async function readText(path: string, advice: string): Promise<string> {
  const piped = await pipeText(path, MAX_TEXT_BYTES).catch(() => undefined);
  if (piped?.type === "text") return strictPem(piped.text);
  if (piped !== undefined) throw new CommandFailed(`${path} ${piped.fault}: ${advice}`);
  const reading = await readSecretFile(path);
  if (reading.type === "read") return strictPem(savedText(reading.bytes));
  throw new CommandFailed(`${reading.fault}: ${advice}`, { cause: reading.cause });
}
