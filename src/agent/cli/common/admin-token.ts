// Reads the admin token from a file. It is not taken from a flag or an environment variable, where other users could
// see it.

import { readText } from "./file-text.js";

/** The token in the file, without surrounding whitespace. */
export async function readToken(path: string): Promise<string> {
  return (await readText(path, "name a file with the token in it")).trim();
}
