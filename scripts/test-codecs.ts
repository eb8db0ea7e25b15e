// Writes test/gen, the protobuf-es code that the tests compare our own codecs with. It is Vitest's global setup.

import { mkdirSync, mkdtempSync, renameSync, rmSync } from "node:fs";
import { dirname, relative } from "node:path";
import { buf } from "./buf.js";
import { filesIn } from "./files-in.js";
import { whenChanged } from "./when-changed.js";

const TEMPLATE = "test/buf.gen.yaml";

export async function setup(): Promise<void> {
  const inputs = [TEMPLATE, "package-lock.json", ...filesIn("proto")];
  await whenChanged({ name: "test-codecs", inputs, output: "test/gen", run: generate });
}

/** Files are replaced atomically, because another run may be reading them. */
function generate(): void {
  const scratch = mkdtempSync(".cache/test-codecs-");
  try {
    buf("generate", "--template", TEMPLATE, "--output", scratch);
    for (const file of filesIn(scratch)) {
      const target = relative(scratch, file);
      mkdirSync(dirname(target), { recursive: true });
      renameSync(file, target);
    }
  } finally {
    rmSync(scratch, { recursive: true });
  }
}
