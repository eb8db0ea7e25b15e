// Runs the protobuf compiler from node_modules.

import { execFileSync } from "node:child_process";

/** Returns its output, and throws if it fails. */
export function buf(...argv: readonly string[]): Uint8Array {
  return execFileSync(process.execPath, ["node_modules/@bufbuild/buf/bin/buf", ...argv], {
    stdio: ["ignore", "pipe", "inherit"],
  });
}
