// Runs the README programs and the examples of a release against another build.

import { cpSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type BuiltRevision, ROOT } from "../../scripts/revision.js";
import { start, startNode } from "../support/child.js";
import { outputOf, settle, startAgent } from "./build.js";

/** How long to watch a long-running program for errors after it has joined. */
const WATCH_MS = 1_500;

/**
 * Patterns for the program output that is ignored when two builds are compared. Such output either differs between runs
 * or is not guaranteed by any release.
 */
const VARYING = [
  // Ignore the random IDs of traces, spans and messages.
  /\b[\da-f]{16,}\b|(?<= id: ).*/g,
  // Ignore long numbers (ports, times and heap sizes), and the name of a key's owner, which depends on the ports.
  /\d{5,}|(?<=belongs to ).*/g,
  // Ignore the peers' log lines.
  /^\[peer\d\] .*/gm,
  // Ignore a simulation's trace hash and its reported changes of leader.
  /(?<=trace |changes of leader: ).*/g,
];

/**
 * Runs each of the release's programs with both builds. Throws unless `build` prints every line that the release
 * prints.
 */
export async function runPrograms(release: BuiltRevision, build: BuiltRevision): Promise<void> {
  const folder = join(build.source, release.name);
  cpSync(join(release.source, "examples"), folder, { recursive: true });
  const readme = readFileSync(join(release.source, "README.md"), "utf8");
  for (const [index, [, code = ""]] of [...readme.matchAll(/^```ts\n(.*?)^```/gms)].entries()) {
    // Make each program listen on a free loopback port. Replace every other address with the program's first argument,
    // which is the address of the test's agent.
    const local = code.replaceAll(/(address: )?"[\w.]+:\d+"/g, (_, own) =>
      own === undefined ? "String(process.argv[2])" : `${own}"127.0.0.1:0"`,
    );
    writeFileSync(join(folder, `readme-${index}.ts`), local);
  }
  await compile(folder, release);
  const atRelease = join(release.source, "programs");
  cpSync(folder, atRelease, { recursive: true });

  const faults: string[] = [];
  for (const file of readdirSync(folder, { recursive: true, encoding: "utf8" })) {
    if (!/\.(js|py)$/.test(file)) continue;
    const [before, after] = await Promise.all([
      run(atRelease, file, release),
      run(folder, file, build),
    ]);
    const printed = linesOf(after);
    const missing = linesOf(before).filter((line) => !printed.includes(line));
    if (missing.length > 0)
      faults.push(`${file} no longer prints:\n${missing.join("\n")}\nIt prints:\n${after}`);
  }
  if (faults.length > 0) throw new Error(faults.join("\n"));
}

/** Runs one program and returns its output. A program that needs a cluster gets its own agent. */
async function run(folder: string, file: string, build: BuiltRevision): Promise<string> {
  const path = join(folder, file);
  if (file.endsWith("shop.js")) return await visitShop(path);
  const isPython = file.endsWith(".py");
  if (!isPython && !readFileSync(path, "utf8").includes("process.argv[2]"))
    return await outputOf(startNode([path]));
  const handler = build.name === "0f4be30" ? [] : ["--handle", "cache-size=echo 1"];
  await using agent = await startAgent(build, ["--name", "agent", ...handler]);
  if (isPython) return await outputOf(start("python3", [path, `http://${agent.admin}`]));
  await using program = startNode([path, agent.address]);
  const hasJoined = () => agent.child.stdout.includes('"member-joined"');
  await settle(() => (program.hasEnded || hasJoined() ? [] : [`${file} did not join`]));
  await sleep(WATCH_MS);
  return program.hasEnded ? await outputOf(program) : program.stdout;
}

/**
 * Starts the example shop, and returns its responses to one customer's requests. The shop is a server, so these
 * responses are the output to compare.
 */
async function visitShop(path: string): Promise<string> {
  const env = { PORT: "0", HOST: "127.0.0.1", GOSSIP_LISTEN: "127.0.0.1:0" };
  await using shop = startNode([path], { env });
  const line = await shop.lines.next((text) => text.startsWith("listening on port"));
  const origin = `http://127.0.0.1:${/\d+/.exec(line)}`;
  const answers: string[] = [];
  let cookie = "";
  for (const route of ["/login/ada", "/cart/tea", "/cart/milk", "/logout", "/cart/jam"]) {
    const response = await fetch(origin + route, { method: "POST", headers: { cookie } });
    cookie = response.headers.get("set-cookie")?.split(";")[0] ?? cookie;
    answers.push(`${route} ${response.status} ${await response.text()}`);
  }
  return answers.join("\n");
}

function linesOf(output: string): string[] {
  const steady = VARYING.reduce((text, pattern) => text.replace(pattern, ""), output);
  // Strip trailing commas, so that a line still matches if a printed object has gained more fields after it.
  return steady.split("\n").map((line) => line.replace(/,$/, ""));
}

/** Returns the path of the file in types/ that exercises a release's types. Not every release has one. */
export function typeUsesOf({ name }: BuiltRevision): string {
  return join(import.meta.dirname, "types", `${name}.ts`);
}

/**
 * Type-checks the release's sample code in types/ against both the release and the new build. If the sample did not
 * compile against the release, it would prove nothing about compatibility.
 */
export async function compileTypeUses(release: BuiltRevision, build: BuiltRevision): Promise<void> {
  for (const { source } of [release, build]) {
    const folder = join(source, `types-${release.name}`);
    cpSync(typeUsesOf(release), join(folder, "uses.ts"));
    await compile(folder, release);
  }
}

/** Compiles `folder` with the release's compiler options, and throws on errors. */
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
