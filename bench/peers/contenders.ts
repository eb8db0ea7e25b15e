// Who is compared: what each needs to be there, how it is built, and how its hosts are run.

import { execFileSync } from "node:child_process";
import { cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import ts from "typescript";

const BUILD = fileURLToPath(new URL("../../.cache/bench/peers/", import.meta.url));
const SOURCE = fileURLToPath(new URL(".", import.meta.url));
const MEMBERLIST = `${BUILD}memberlist`;
const GO_PATH = "/usr/share/gocode";
const MEMBERLIST_SOURCE = `${GO_PATH}/src/github.com/hashicorp/memberlist`;
/** Run without a compiler in the process, so that its memory is not counted. */
const NODE_HOSTS = ["messages", "views", "line-host", "gossip-host"] as const;
const SHORT_INTERVAL_MS = 200;

/** One of those that are compared. */
export interface Contender {
  /** As `--contender` takes it. */
  readonly name: string;
  readonly title: string;
  /** What has to be installed, with the command; undefined when all is there. */
  missing(): string | undefined;
  /** The program and arguments of a host. */
  readonly command: readonly string[];
}

/** Peers of this package with these options. */
function ours(name: string, title: string, options: Readonly<Record<string, unknown>>): Contender {
  const command = [process.execPath, `${BUILD}gossip-host.js`, JSON.stringify(options)];
  return { name, title, missing: () => undefined, command };
}

/** The command of a host that runs the peers of any checkout. Call {@link buildHosts} first. */
export function hostCommandIn(checkout: string, options: object): string[] {
  const folder = `${checkout}/.cache/bench/hosts`;
  cpSync(BUILD, folder, { recursive: true });
  return [process.execPath, `${folder}/gossip-host.js`, JSON.stringify(options)];
}

function memberlist(name: string, title: string, argv: readonly string[]): Contender {
  return {
    name,
    title,
    missing: () =>
      hasCommand("go") && existsSync(MEMBERLIST_SOURCE)
        ? undefined
        : "apt-get install golang-go golang-github-hashicorp-memberlist-dev",
    command: [MEMBERLIST, ...argv],
  };
}

/** All of them, in the order in which they are run. */
export const CONTENDERS: readonly Contender[] = [
  ours("gossip", "gossip", {}),
  memberlist("memberlist", "memberlist", []),
  ours("gossip-200", `gossip, ${SHORT_INTERVAL_MS} ms`, {
    pingPeriodMs: SHORT_INTERVAL_MS,
    probeTimeoutMs: SHORT_INTERVAL_MS / 2,
  }),
  memberlist("memberlist-200", `memberlist, ${SHORT_INTERVAL_MS} ms`, [String(SHORT_INTERVAL_MS)]),
  ours("legacy", "gossip, legacy protocol", { failureDetection: "immediate" }),
];

/** Builds the hosts of those that are run. */
export function buildHosts(contenders: readonly Contender[]): void {
  mkdirSync(BUILD, { recursive: true });
  for (const name of NODE_HOSTS) {
    const source = readFileSync(`${SOURCE}${name}.ts`, "utf8");
    const compilerOptions = { module: ts.ModuleKind.ESNext, target: ts.ScriptTarget.ES2023 };
    writeFileSync(`${BUILD}${name}.js`, ts.transpileModule(source, { compilerOptions }).outputText);
  }
  if (!hasMemberlist(contenders)) return;
  execFileSync("go", ["build", "-o", MEMBERLIST, "./memberlist"], {
    cwd: SOURCE,
    // Of Debian's packages, none from the network.
    env: { ...process.env, GO111MODULE: "off", GOPATH: GO_PATH, GOFLAGS: "" },
    stdio: ["ignore", "inherit", "inherit"],
  });
}

/** The versions of what is compared, for the report. */
export function versions(contenders: readonly Contender[]): string[] {
  if (!hasMemberlist(contenders)) return [];
  const [, , goVersion = ""] = execFileSync("go", ["version"], { encoding: "utf8" }).split(" ");
  return [`memberlist ${debianVersion("golang-github-hashicorp-memberlist-dev")}`, goVersion];
}

function hasMemberlist(contenders: readonly Contender[]): boolean {
  return contenders.some(({ name }) => name.startsWith("memberlist"));
}

function debianVersion(name: string): string {
  try {
    // The form of dpkg-query, not of a template here.
    const format = `-f=\${Version}`;
    return execFileSync("dpkg-query", ["-W", format, name], { encoding: "utf8" });
  } catch {
    return "of unknown version";
  }
}

/** Whether that program is installed. */
function hasCommand(name: string): boolean {
  try {
    execFileSync("sh", ["-c", `command -v ${name}`], { stdio: "ignore" });
    return true;
  } catch {
    return false;
  }
}
