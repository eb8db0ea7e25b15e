// Reads the admin token from a file: other users could see it in a flag or a variable.

import { readText } from "./file-text.js";

/** The token in the file, without surrounding whitespace. */
export async function readToken(path: string): Promise<string> {
  return (await readText(path, "name a file with the token in it")).trim();
}
