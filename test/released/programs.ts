// Runs the README programs and the examples of the latest release against a build.

import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type BuiltRevision, git, ROOT } from "../../scripts/revision.js";
import { TSC } from "../files/packages.js";
import { start, startNode } from "../support/child.js";
import { outputOf, settle, startAgent } from "./build.js";
import { RELEASE } from "./release.js";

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
  // Ignore how far the README's counter has come.
  /(?<=^members: \d+, count: )\d+/gm,
  // Ignore the peers' log lines.
  /^\[peer\d\] .*/gm,
  // Ignore a simulation's trace hash and its reported changes of leader.
  /(?<=trace |changes of leader: ).*/g,
];

/** The lines that each program printed with the release, by the program's path. */
const OUTPUTS_FILE = new URL("programs.json", import.meta.url);

export async function recordPrograms(release: BuiltRevision): Promise<void> {
  const outputs = {};
  const programs = programsOf(RELEASE);
  const folder = await compiled(programs, release);
  for (const path of programs.keys()) outputs[path] = linesOf(await run(folder, path, release));
  writeFileSync(OUTPUTS_FILE, `${JSON.stringify(outputs, null, 2)}\n`);
}

/** Throws unless each program of the release compiles with `build`, and prints every line that was recorded. */
export async function runPrograms(build: BuiltRevision): Promise<void> {
  const outputs = JSON.parse(readFileSync(OUTPUTS_FILE, "utf8"));
  const programs = programsOf(RELEASE);
  const folder = await compiled(programs, build);
  const faults: string[] = [];
  for (const path of programs.keys()) {
    const output = await run(folder, path, build);
    const printed = linesOf(output);
    const missing = outputs[path].filter((line) => !printed.includes(line));
    if (missing.length > 0)
      faults.push(`${path} no longer prints:\n${missing.join("\n")}\nIt prints:\n${output}`);
  }
  if (faults.length > 0) throw new Error(faults.join("\n"));
}

/** Returns the code of a release's programs by path. */
function programsOf(release: string): Map<string, string> {
  return new Map([...examplesOf(release), ...readmeProgramsOf(release)]);
}

function examplesOf(release: string): [string, string][] {
  return String(git("ls-tree", "-r", "--name-only", release, "examples"))
    .split("\n")
    .filter((file) => /\.(ts|js|py)$/.test(file) && !/on-redis|frameworks\//.test(file))
    .map((file) => [file, String(git("show", `${release}:${file}`))]);
}

function readmeProgramsOf(release: string): [string, string][] {
  const readme = String(git("show", `${release}:README.md`));
  return Array.from(readme.matchAll(/^```([jt]s)\n(.*?)^```/gms), ([, language, code], index) => {
    // Each program listens on a free loopback port, and its seed is its first argument: the test's agent.
    const local = code
      .replaceAll(/(address: )?"[\w.]+:\d+"/g, (_, own) =>
        own === undefined ? "String(process.argv[2])" : `${own}"127.0.0.1:0"`,
      )
      .replace("process.argv.slice(2)", '["127.0.0.1:0", process.argv[2]]');
    return [`readme-${index}.${language}`, local];
  });
}

/** Runs one program and returns its output. A program that needs a cluster gets its own agent. */
async function run(folder: string, file: string, build: BuiltRevision): Promise<string> {
  const path = join(folder, file.replace(/\.ts$/, ".js"));
  if (file.endsWith("shop.js")) return await visitShop(path);
  const isPython = file.endsWith(".py");
  if (!isPython && !readFileSync(path, "utf8").includes("process.argv[2]"))
    return await outputOf(startNode([path]));
  const handler = ["--handle", "cache-size=echo 1"];
  await using agent = await startAgent(build, ["--name", "agent", ...handler]);
  if (isPython) return await outputOf(start("python3", [path, `http://${agent.admin}`]));
  await using program = startNode([path, agent.address]);
  const hasJoined = () => agent.child.stdout.includes('"member-joined"') && program.stdout !== "";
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

/** Writes the files to a new folder in which `gossip` is `build`, compiles them, and returns the folder. */
async function compiled(files: Map<string, string>, build: BuiltRevision): Promise<string> {
  const folder = mkdtempSync(join(build.source, "programs-"));
  for (const [path, code] of files) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), code);
  }
  const config = {
    extends: join(ROOT, "tsconfig.base.json"),
    compilerOptions: { types: ["node"], declaration: false },
  };
  writeFileSync(join(folder, "tsconfig.json"), JSON.stringify(config));
  const { code, stdout } = await startNode([TSC, "-p", folder]).ended;
  if (code !== 0) throw new Error(stdout);
  return folder;
}
