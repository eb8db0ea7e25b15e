// Decides what a message may repeat of a user's input. Keys and tokens are often pasted where a path is expected,
// and errors end up in logs. So every error and report that repeats an option asks here first.

import { existsSync } from "node:fs";
import { thrownCode, thrownText } from "../../base/core/thrown.js";
import { readRegularFile } from "../../base/regular-file.js";

const HIDDEN = "[hidden]";
/** Options and settings that hold a secret, or can be given one by mistake. `options` is the whole object. */
const SECRET_OPTION = /^(?:options$|tls|token|keys?\b|keysFile|adminToken|checkHttp)/;
const PRIVATE_KEY = /-*BEGIN [A-Z ]*PRIVATE KEY[\s\S]*/;
const SHARED_KEY = /[\w+/-]{43}=/g;
/** A name with an extension, which base64, hex and a JWT lack; or an absolute path that is shorter than any token. */
const PATH = /^(?:.{1,255}\.[a-z]{2,5}|\/.{0,14})$/;
/** A file of certificates, a key or a token has some kilobytes. */
const MAX_FILE_BYTES = 1_048_576;

/** `text`, which describes the value of that option, unless it may be a secret. */
export function shownValue(option: string, text: string): string {
  if (!SECRET_OPTION.test(option)) return withoutPrivateKey(text);
  return /^(?:null|undefined|true|false|Object|Array|"")$/.test(text) ? text : HIDDEN;
}

/** Cuts a text where a private key in PEM begins, and hides shared keys. */
export function withoutPrivateKey(text: string): string {
  return text.replace(PRIVATE_KEY, HIDDEN).replace(SHARED_KEY, HIDDEN);
}

/** A text that should be a path, if it evidently is one: by its form, or because its first part exists. */
export function shownPath(text: string): string {
  if (text.includes("-----BEGIN")) return HIDDEN;
  const [start = text] = /^\/?[^/]+\//.exec(text) ?? [];
  return PATH.test(text) || exists(start) ? text : HIDDEN;
}

/** A URL without its credentials, and without the values of parameters that are named like secrets. */
export function shownUrl(url: string): string {
  return url
    .replace(/(?<=^\w+:\/\/)[^/?#]*(?=@)/, HIDDEN)
    .replace(/([?&][^=&]*(?:token|key|secret|password|auth|sig)[^=&]*=)[^&#]*/gi, `$1${HIDDEN}`);
}

/** The bytes of a file, or why there are none. Neither the fault, which begins with the path, nor its cause holds a secret. */
export type SecretFile =
  | { readonly type: "read"; readonly bytes: Buffer }
  | { readonly type: "unfit" | "unreadable"; readonly fault: string; readonly cause?: unknown };

/** Reads a file of a key, a certificate or a token. The path may be the secret itself. */
export async function readSecretFile(path: string): Promise<SecretFile> {
  try {
    const reading = await readRegularFile(path, { maxBytes: MAX_FILE_BYTES, followsLinks: true });
    return reading.type === "read" ? reading : { type: "unfit", fault: `${path} ${reading.fault}` };
  } catch (cause) {
    if (shownPath(path) === path) {
      return { type: "unreadable", fault: `${path} cannot be read (${thrownText(cause)})`, cause };
    }
    // The system's error repeats the path, so only its code is kept.
    const reason = `${thrownCode(cause)}; the value does not look like a path, and may be a secret`;
    return { type: "unreadable", fault: `${HIDDEN} cannot be read (${reason})` };
  }
}

function exists(path: string): boolean {
  try {
    return existsSync(path);
  } catch {
    // Node's permission model throws.
    return false;
  }
}
