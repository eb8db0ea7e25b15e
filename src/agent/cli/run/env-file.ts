// Files of environment variables: the command's own `--env-file`, and those that only its program would read.

import { readFile, stat } from "node:fs/promises";
import { parseEnv } from "node:util";
import { fileText } from "../common/file-text.js";
import { usage } from "../common/usage.js";

/** Adds a file's variables to the environment. As with Node's flag, a variable that is already set wins. */
export async function loadEnvFile(path: string): Promise<void> {
  const file = await fileText(path);
  if (file.type === "fault") throw usage(`--env-file ${path} ${file.fault}`);
  for (const [name, value] of Object.entries(parseEnv(file.text))) process.env[name] ??= value;
}

/** Refuses a program whose own `--env-file` has settings that this command lacks, and would otherwise ignore. */
export async function refuseUnreadSettings(command: readonly string[]): Promise<void> {
  const words = [...command, ...(await wordsOfScripts(command))];
  for (const [index, word] of words.entries()) {
    const flag = /^--env-file(?:-if-exists)?(?:=(.*))?$/.exec(word);
    const path = flag && (flag[1] ?? words[index + 1]);
    if (path) await refuseUnread(path, /^GOSSIP_/);
  }
}

/**
 * Refuses seeds or a data directory that are set only in `.env`. dotenv, Next.js and Bun read that file without any
 * flag, but the agent does not, and would lose its keys at the exit.
 */
export async function refuseUnreadDefaultFile(): Promise<void> {
  await refuseUnread(".env", /^GOSSIP_(SEEDS|DATA_DIR)$/);
}

async function refuseUnread(path: string, settings: RegExp): Promise<void> {
  // Reading a pipe would take its text away from the program.
  if (!(await stat(path).catch(() => undefined))?.isFile()) return;
  const file = await fileText(path);
  const variables = Object.entries(file.type === "text" ? parseEnv(file.text) : {});
  const unread = variables.flatMap(([name, value]) =>
    value && settings.test(name) && !(name in process.env) ? name : [],
  );
  if (unread.length === 0) return;
  throw usage(
    `${path} sets ${unread.join(", ")}, but only the program would read that file: write gossip run --env-file ${path} -- …, or give the command an empty ${unread[0]} to run without it`,
  );
}

/** Returns the words within a shell's script, and within the package's scripts that the command names. */
async function wordsOfScripts(command: readonly string[]): Promise<string[]> {
  const manifest = await readFile("package.json", "utf8")
    .then(JSON.parse)
    .catch(() => undefined);
  const scripts = new Map(Object.entries(manifest?.scripts ?? {}));
  const wordsOf = (text: string): string[] => text.replace(/["']/g, "").split(/[\s;&|]+/);
  const texts = new Set([command.join(" ")]);
  for (const text of texts)
    for (const word of wordsOf(text)) if (scripts.has(word)) texts.add(String(scripts.get(word)));
  return [...texts].flatMap(wordsOf);
}
