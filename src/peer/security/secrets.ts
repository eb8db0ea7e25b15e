// Redacts secrets from user input before it is quoted in a message. Keys and tokens are often pasted where a path is
// expected, and errors end up in logs. Every error and report that quotes an option must therefore use these functions.

import { existsSync } from "node:fs";
import { thrownCode, thrownText } from "../../base/core/thrown.js";
import { readRegularFile } from "../../base/system/regular-file.js";

const HIDDEN = "[hidden]";
/**
 * Matches the names of options and settings that hold a secret, or that a user may set to a secret by mistake. The name
 * `options` stands for the whole options object.
 */
const SECRET_OPTION = /^(?:options$|tls|token|keys?\b|keysFile|adminToken|checkHttp|arbiter)/;
const PRIVATE_KEY = /-*BEGIN [A-Z ]*PRIVATE KEY[\s\S]*/;
const SHARED_KEY = /[\w+/-]{43}=/g;
/**
 * Matches text that is clearly a path and not a secret: a file name with an extension (base64, hex and JWTs have none),
 * or an absolute path that is shorter than any token.
 */
const PATH = /^(?:.{1,255}\.[a-z]{2,5}|\/.{0,14})$/;
const URL_CREDENTIALS = /(?<=:\/\/).*(?=@)/;
/**
 * The size limit for a file that holds certificates, keys or a token. It is generous, since such files are only a few
 * kilobytes long.
 */
const MAX_FILE_BYTES = 1_048_576;

/** Returns `text`, the printed value of `option`, with anything that may be a secret replaced by "[hidden]". */
export function shownValue(option: string, text: string): string {
  if (!SECRET_OPTION.test(option)) return withoutPrivateKey(text).replace(URL_CREDENTIALS, HIDDEN);
  return /^(?:null|undefined|true|false|Object|Array|"")$/.test(text) ? text : HIDDEN;
}

/** Redacts shared keys, and everything from the start of a PEM private key to the end of the text. */
export function withoutPrivateKey(text: string): string {
  return text.replace(PRIVATE_KEY, HIDDEN).replace(SHARED_KEY, HIDDEN);
}

/**
 * Returns the text if it is evidently a path, because it looks like one or its first component exists on disk.
 * Otherwise it may be a secret, and "[hidden]" is returned.
 */
export function shownPath(text: string): string {
  if (text.includes("-----BEGIN")) return HIDDEN;
  const [start = text] = /^\/?[^/]+\//.exec(text) ?? [];
  return PATH.test(text) || exists(start) ? text : HIDDEN;
}

/** Redacts a URL's credentials, and the values of query parameters whose names suggest a secret. */
export function shownUrl(url: string): string {
  return url
    .replace(/(?<=^\w+:\/\/)[^/?#]*(?=@)/, HIDDEN)
    .replace(/([?&][^=&]*(?:token|key|secret|password|auth|sig)[^=&]*=)[^&#]*/gi, `$1${HIDDEN}`);
}

/**
 * The contents of a file that holds a secret, or the reason why it could not be read. `fault` is an error message that
 * begins with the path. Neither `fault` nor `cause` contains a secret.
 */
export type SecretFile =
  | { readonly type: "read"; readonly bytes: Buffer }
  | { readonly type: "unfit" | "unreadable"; readonly fault: string; readonly cause?: unknown };

/**
 * Reads a file that holds a key, a certificate or a token. The user may have passed the secret itself as `path`, so
 * errors quote it only if it is evidently a path.
 */
export async function readSecretFile(path: string): Promise<SecretFile> {
  try {
    const reading = await readRegularFile(path, { maxBytes: MAX_FILE_BYTES, followsLinks: true });
    return reading.type === "read" ? reading : { type: "unfit", fault: `${path} ${reading.fault}` };
  } catch (cause) {
    if (shownPath(path) === path) {
      return { type: "unreadable", fault: `${path} cannot be read (${thrownText(cause)})`, cause };
    }
    // The operating system's error message contains the path, which may be a secret, so only the error code is kept.
    const reason = `${thrownCode(cause)}; the value does not look like a path, and may be a secret`;
    return { type: "unreadable", fault: `${HIDDEN} cannot be read (${reason})` };
  }
}

function exists(path: string): boolean {
  try {
    return existsSync(path);
  } catch {
    // `existsSync` throws if Node's permission model denies access to the path.
    return false;
  }
}
