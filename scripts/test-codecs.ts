// Writes test/gen, the protobuf-es code that the tests compare our own codecs with. It is Vitest's global setup.

import { createHash } from "node:crypto";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { dirname, relative } from "node:path";
import { buf } from "./buf.js";
import { filesIn } from "./files-in.js";

const TEMPLATE = "test/buf.gen.yaml";
const FOLDER = "test/gen";
const HASH_FILE = ".cache/test-codecs.sha256";

/** Does nothing if the code is up to date. Files are replaced atomically, because another run may be reading them. */
export function setup(): void {
  mkdirSync(FOLDER, { recursive: true });
  if (existsSync(HASH_FILE) && readFileSync(HASH_FILE, "utf8") === currentHash()) return;
  mkdirSync(".cache", { recursive: true });
  const scratch = mkdtempSync(".cache/test-codecs-");
  try {
    buf("generate", "--template", TEMPLATE, "--output", scratch);
    for (const file of filesIn(scratch)) {
      const target = relative(scratch, file);
      mkdirSync(dirname(target), { recursive: true });
      renameSync(file, target);
    }
    writeFileSync(HASH_FILE, currentHash());
  } finally {
    rmSync(scratch, { recursive: true });
  }
}

/** Covers the output too, because a checkout of an older commit replaces or deletes it. */
function currentHash(): string {
  const files = [TEMPLATE, "package-lock.json", ...filesIn("proto"), ...filesIn(FOLDER)];
  const hash = createHash("sha256");
  for (const file of files) hash.update(readFileSync(file));
  return hash.digest("hex");
}
