// Compiles and runs the README programs and the examples of a release against another build.

import { cpSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type BuiltRevision, ROOT } from "../../scripts/revision.js";
import { start, startNode } from "../support/child.js";
import { outputOf, settle, startAgent } from "./build.js";

/** How long a program that never ends is watched for an error after it has joined. */
const WATCH_MS = 1_500;

export async function runPrograms(release: BuiltRevision, build: BuiltRevision): Promise<void> {
  await using agent = await startAgent(build, ["--handle", "cache-size=echo 1"]);
  const folder = join(build.source, release.name);
  cpSync(join(release.source, "examples"), folder, { recursive: true });
  const readme = readFileSync(join(release.source, "README.md"), "utf8");
  for (const [index, [, code = ""]] of [...readme.matchAll(/^```ts\n(.*?)^```/gms)].entries()) {
    // Each program listens on a free port of loopback, and every other address is the agent's.
    const local = code.replaceAll(/(address: )?"[\w.]+:\d+"/g, (_, own) =>
      own === undefined ? `"${agent.address}"` : `${own}"127.0.0.1:0"`,
    );
    writeFileSync(join(folder, `readme-${index}.ts`), local);
  }
  await compile(folder, release);

  const joins = () => agent.child.stdout.split('"member-joined"').length;
  for (const file of readdirSync(folder, { recursive: true, encoding: "utf8" })) {
    const path = join(folder, file);
    if (file.endsWith(".py")) await outputOf(start("python3", [path, `http://${agent.admin}`]));
    if (!file.endsWith(".js")) continue;
    const joinsBefore = joins();
    await using program = startNode([path]);
    if (file.startsWith("readme-")) {
      await settle(() =>
        program.hasEnded || joins() > joinsBefore ? [] : [`${file} did not join`],
      );
      await sleep(WATCH_MS);
      if (!program.hasEnded) continue;
    }
    await outputOf(program);
  }
}

/** With the compiler options of the release. */
async function compile(folder: string, { source }: BuiltRevision): Promise<void> {
  const config = {
    extends: join(source, "tsconfig.base.json"),
    compilerOptions: { types: ["node"], declaration: false, composite: false },
  };
  writeFileSync(join(folder, "tsconfig.json"), JSON.stringify(config));
  const tsc = join(ROOT, "node_modules/typescript/bin/tsc");
  const { code, stdout } = await startNode([tsc, "-p", folder]).ended;
  if (code !== 0) throw new Error(stdout);
}
