// A measurement in a child process, as its parent sees it.

import { type SpawnOptions, spawn } from "node:child_process";
import { fileURLToPath } from "node:url";
import type { Namespace } from "../peers/namespace.js";
import type { Figures, Job } from "./messages.js";

const WORKER_FILE = fileURLToPath(new URL("worker.ts", import.meta.url));

/** Makes one measurement in a new process, and in that network namespace where one is given. */
export function measure(job: Job, place?: Namespace): Promise<Figures> {
  const argv = [...process.execArgv, "--expose-gc", WORKER_FILE];
  const options: SpawnOptions = { stdio: ["ignore", "inherit", "inherit", "ipc"] };
  return new Promise((resolve, reject) => {
    const child =
      place?.spawn(process.execPath, argv, options) ?? spawn(process.execPath, argv, options);
    child.once("message", (figures: Figures) => resolve(figures));
    child.once("exit", (code) => reject(new Error(`the worker ended with ${code}`)));
    child.send(job);
  });
}
