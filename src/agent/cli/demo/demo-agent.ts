// The parent's handle for one child process of the demo.

import { type ChildProcess, fork } from "node:child_process";
import { fileURLToPath } from "node:url";
import { CommandFailed } from "../common/command-failed.js";
import type { Actions, MemberSetup, Outcome } from "./demo-member.js";

/**
 * The path of the script that each demo process runs. It is relative to this file's place in the build output; see
 * scripts/build/code.ts.
 */
const MEMBER = fileURLToPath(new URL("../cli/demo/demo-member.js", import.meta.url));

export type Ending = "kill" | "leave";

/** Starts one demo process, and calls its actions over IPC. */
export class DemoAgent {
  readonly name: string;
  /** Resolves once the peer and its dashboard listen. */
  readonly started: Promise<void>;
  /** Resolves when the process has ended. */
  readonly ended: Promise<void>;
  /** The peer's advertised address. */
  address = "";
  /** The `host:port` of this demo process's admin service and dashboard. */
  admin = "";
  /** The names in this process's member list after the latest join. */
  listed: readonly string[] = [];
  readonly #child: ChildProcess;
  readonly #calls = new Map<number, (outcome: Outcome) => void>();
  #nextId = 1;

  constructor(setup: MemberSetup) {
    this.name = setup.name;
    // The child inherits standard error, so that the cause of a failed start is visible.
    this.#child = fork(MEMBER, [JSON.stringify(setup)], { execArgv: [] });
    this.ended = new Promise((resolve) => {
      this.#child.once("exit", () => resolve()).on("error", () => resolve());
    });
    this.#child.on("message", (outcome: Outcome) => this.#calls.get(outcome.id)?.(outcome));
    this.started = this.#valueOf(0).then((addresses) => void Object.assign(this, addresses));
  }

  get pid(): number {
    return this.#child.pid ?? 0;
  }

  get isRunning(): boolean {
    return this.#child.exitCode === null && this.#child.signalCode === null;
  }

  /** Runs an action in the process. Rejects if the action fails, or the process ends. */
  call<Name extends keyof Actions>(action: Name, ...args: Parameters<Actions[Name]>) {
    const id = this.#nextId++;
    this.#child.send([id, action, args], () => {});
    return this.#valueOf(id) as Promise<Awaited<ReturnType<Actions[Name]>>>;
  }

  /** Kills the process or makes it leave, and resolves when it has exited. */
  end(how: Ending): Promise<void> {
    if (how === "kill") this.#child.kill("SIGKILL");
    // Request the leave over IPC, because on Windows SIGTERM kills the process at once. Ignore a failed call, because
    // the process may exit before it answers.
    else this.call("leave").catch(() => {});
    return this.ended;
  }

  async #valueOf(id: number): Promise<unknown> {
    const { value, error } = await new Promise<Outcome>((resolve) => {
      this.#calls.set(id, resolve);
      void this.ended.then(() => resolve({ id, error: "its process has ended" }));
    });
    this.#calls.delete(id);
    if (error === undefined) return value;
    throw new CommandFailed(`${this.name} failed in the middle of the demo: ${error}`);
  }
}
