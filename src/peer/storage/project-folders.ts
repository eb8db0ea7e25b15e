// Locates a project's data directory in development mode, and chooses which folder in it a process uses.

import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { readdir, readFile, rm, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { isMainThread, threadId } from "node:worker_threads";

/**
 * The data directory in development mode, relative to the project. It is under `node_modules`, so that writes to it do
 * not trigger file watchers.
 */
const DATA_FOLDER = join("node_modules", ".cache", "gossip");
/** The file that records which worker thread last used a folder. */
const THREAD_FILE = "thread";

/**
 * Returns the data directory under the folder of the nearest `package.json`, or under the working directory if there is
 * none.
 */
export function projectDataDir(workingDir: string): string {
  for (let dir = workingDir; dir !== dirname(dir); dir = dirname(dir)) {
    if (existsSync(join(dir, "package.json"))) return join(dir, DATA_FOLDER);
  }
  return join(workingDir, DATA_FOLDER);
}

/**
 * Sorts the data folders in `dirs` by preference. A folder is preferred if it has files for all the stores that this
 * program's last folder has. Other folders may lack some of those stores, because another program of the project (a
 * script, say) used them last.
 */
export async function suitedFirst(sharedDir: string, dirs: readonly string[]): Promise<string[]> {
  const last = await readFile(programFile(sharedDir), "utf8").catch(() => "");
  const candidates = dirs.slice(0, dirs.indexOf(last) + 1);
  const stores = await Promise.all(candidates.map(storesIn));
  const needed = stores.at(-1) ?? [];
  const suited = candidates.filter((_, at) => needed.every((each) => stores[at]?.includes(each)));
  return [...new Set([...suited, ...dirs])];
}

/**
 * Records which folder this program uses, and adds a `.gitignore` if the data is in the default directory. Disk errors
 * are ignored here, because saving the snapshot reports them.
 */
export async function noteFolder(sharedDir: string, ownDir: string): Promise<void> {
  await writeFile(programFile(sharedDir), ownDir).catch(() => {});
  const threadFile = join(ownDir, THREAD_FILE);
  const noted = isMainThread ? rm(threadFile) : writeFile(threadFile, threadPrefix() + threadId);
  await noted.catch(() => {});
  if (sharedDir.endsWith(DATA_FOLDER))
    await writeFile(join(sharedDir, ".gitignore"), "*\n", { flag: "wx" }).catch(() => {});
}

/**
 * Returns the data folder that an earlier worker thread of the same process and program used, if any. The Nitro dev
 * server starts a new worker thread whenever a source file is saved.
 */
export async function earlierThreadsDir(dirs: readonly string[]): Promise<string | undefined> {
  if (isMainThread) return undefined;
  const prefix = threadPrefix();
  for (const dir of dirs) {
    const text = await readFile(join(dir, THREAD_FILE), "utf8").catch(() => "");
    if (text.startsWith(prefix) && text !== prefix + threadId) return dir;
  }
  return undefined;
}

function threadPrefix(): string {
  return `${process.pid}\n${process.argv[1] ?? ""}\n`;
}

function programFile(sharedDir: string): string {
  const hash = createHash("sha256").update(process.argv[1] ?? "");
  return join(sharedDir, `program-${hash.digest("hex").slice(0, 16)}`);
}

async function storesIn(dir: string): Promise<string[]> {
  const names = await readdir(dir).catch(() => []);
  return names.flatMap((name) => /^store-\w+/.exec(name)?.[0] ?? []);
}
