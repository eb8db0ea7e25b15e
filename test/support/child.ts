// Child processes for tests and benchmarks. A child is killed when its parent exits, and a wait for its output rejects
// when the child exits. This file does not import Vitest, because benchmarks use it too.

import { type ChildProcess, type SpawnOptions, spawn } from "node:child_process";
import { constants, setPriority } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { atExit } from "./at-exit.js";

export { serve } from "./serve.mjs";

/** Twice the longest time for which a peer ignores the repeat of a stop signal. */
const PAST_ECHO_MS = 1_000;

type Stdio = "pipe" | "ignore" | "inherit" | number;

export interface ChildOptions extends Pick<SpawnOptions, "cwd" | "detached" | "timeout"> {
  /** Environment variables for the child, added to those of this process. A value of `undefined` removes a variable. */
  readonly env?: NodeJS.ProcessEnv;
  /** The Linux network namespace in which the child runs. */
  readonly namespace?: string | undefined;
  /**
   * The child's standard streams, which are pipes by default. Piped output is collected in `Child.stdout` and
   * `Child.stderr`.
   */
  readonly stdio?: readonly [Stdio, Stdio, Stdio, "ipc"?];
}

export interface Ended {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  readonly stdout: string;
  readonly stderr: string;
}

export function start(program: string, args: readonly string[] = [], options: ChildOptions = {}) {
  return new Child([program, ...args], options);
}

/** The flags with which Node.js runs the repository's TypeScript files. */
export const LOADER = ["--import", new URL("../../scripts/loader.ts", import.meta.url).href];

/** Starts Node.js with these arguments. */
export function startNode(args: readonly string[], options: ChildOptions = {}) {
  return start(process.execPath, args, options);
}

/**
 * Starts a JavaScript or TypeScript file as a child process with an IPC channel. The child shares this process's
 * stderr.
 */
export function fork<Message = unknown>(
  file: URL | string,
  args: readonly string[] = [],
  { execArgv = [], ...options }: ChildOptions & { readonly execArgv?: readonly string[] } = {},
) {
  const path = file instanceof URL ? fileURLToPath(file) : file;
  const loader = /\.m?ts$/.test(path) ? LOADER : [];
  return new Child<Message>([process.execPath, ...execArgv, ...loader, path, ...args], {
    stdio: ["pipe", "pipe", "inherit", "ipc"],
    ...options,
  });
}

/** A running child process. `await using` kills it at the end of the scope. */
export class Child<Message = unknown> implements AsyncDisposable {
  readonly process: ChildProcess;
  /** Resolves when the process has ended and its output has been read. */
  readonly ended: Promise<Ended>;
  /** The lines of stdout. */
  readonly lines = new Inbox<string>();
  /** The messages that a forked child sends with `process.send`. */
  readonly messages = new Inbox<Message>();
  stdout = "";
  stderr = "";
  readonly #replies = new Inbox<Reply>();
  #calls = 0;

  constructor(command: readonly string[], { namespace, env, stdio, ...options }: ChildOptions) {
    const prefix = namespace === undefined ? [] : ["ip", "netns", "exec", namespace];
    const [program = "", ...args] = [...prefix, ...command];
    const child = spawn(program, args, {
      ...options,
      // Nothing outside a test's namespaces can reach them, so their peers need no keys.
      env: { ...process.env, ...(namespace && { GOSSIP_IGNORE_CHECKS: "no-keys" }), ...env },
      stdio: stdio === undefined ? "pipe" : [...stdio],
      killSignal: "SIGKILL",
      serialization: "advanced",
    });
    this.process = child;
    child.once(
      "close",
      atExit(() => this.kill()),
    );
    // Ignore EPIPE from writes to a child that has exited. `ended` reports the exit.
    child.stdin?.on("error", () => {});
    child.on("error", (error) => {
      this.stderr += `${error.message}\n`;
    });
    child.on("message", (message) => {
      if (isReply(message)) this.#replies.put(message);
      else this.messages.put(message as Message);
    });
    this.#collectOutput();
    this.ended = new Promise((resolve) => {
      child.once("close", (code, signal) => {
        const error = new Error(
          `${command.join(" ")} ended with ${signal ?? code}\n${this.stderr}`,
        );
        for (const inbox of [this.lines, this.messages, this.#replies]) inbox.close(error);
        resolve({ code, signal, stdout: this.stdout, stderr: this.stderr });
      });
    });
  }

  get pid(): number {
    const { pid } = this.process;
    if (pid === undefined) throw new Error(`${this.process.spawnfile} did not start`);
    return pid;
  }

  get hasEnded(): boolean {
    return this.process.exitCode !== null || this.process.signalCode !== null;
  }

  /**
   * Raises the child's scheduling priority if that is permitted, so that other processes disturb a measurement less.
   */
  raisePriority(): void {
    try {
      setPriority(this.pid, constants.priority.PRIORITY_HIGHEST);
    } catch {
      // Ignore the failure: only root may raise priorities. Other users need an otherwise idle machine for accurate
      // measurements.
    }
  }

  /** Writes to the child's stdin. */
  write(text: string): void {
    this.process.stdin?.write(text);
  }

  /** Sends a message to a forked child. */
  send(message: NonNullable<unknown>): void {
    this.process.send(message, () => {});
  }

  /** Sends a message to the child, and resolves with the child's next message for which `matches` returns true. */
  ask(message: NonNullable<unknown>, matches?: (reply: Message) => boolean): Promise<Message> {
    this.send(message);
    return this.messages.next(matches);
  }

  /** Calls one of the functions that the child passed to `serve`. Calls may overlap. */
  async call<Result = unknown>(name: string, ...args: unknown[]): Promise<Result> {
    this.#calls += 1;
    const callId = this.#calls;
    this.send({ callId, name, args });
    const { value, error } = await this.#replies.next((reply) => reply.replyTo === callId);
    if (error !== undefined) throw Object.assign(new Error(`${name} failed`), error);
    return value as Result;
  }

  kill(signal: NodeJS.Signals = "SIGKILL"): void {
    this.process.kill(signal);
  }

  /**
   * Sends a second stop signal. Call it once the child has reacted to the first. It waits until the child no longer
   * takes the signal for an echo of the first, and the child gives no sign of that moment.
   */
  async killAgain(signal: NodeJS.Signals): Promise<void> {
    await sleep(PAST_ECHO_MS);
    this.kill(signal);
  }

  /** Kills the process, and waits until it has ended. */
  async stop(): Promise<void> {
    this.kill();
    // Destroy the output pipes, because a grandchild may hold them open and so delay the "close" event.
    this.process.stdout?.destroy();
    this.process.stderr?.destroy();
    await this.ended;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  #collectOutput(): void {
    let partialLine = "";
    this.process.stdout?.setEncoding("utf8").on("data", (text: string) => {
      this.stdout += text;
      const lines = (partialLine + text).split("\n");
      partialLine = lines.pop() ?? "";
      for (const line of lines) this.lines.put(line);
    });
    this.process.stderr?.setEncoding("utf8").on("data", (text: string) => {
      this.stderr += text;
    });
  }
}

interface Reply {
  readonly replyTo: number;
  readonly value?: unknown;
  readonly error?: object;
}

function isReply(message: unknown): message is Reply {
  return typeof message === "object" && message !== null && "replyTo" in message;
}

/**
 * A queue of output lines or IPC messages from a child process. If there is no listener, and no pending `next` call
 * matches an item, the item is kept for a later `next` call.
 */
class Inbox<Item> {
  readonly #kept: Item[] = [];
  readonly #listeners = new Set<(item: Item) => void>();
  readonly #waiters = new Set<{
    matches(item: Item): boolean;
    resolve(item: Item): void;
    reject(error: Error): void;
  }>();
  #closed: Error | undefined;

  /**
   * Removes and returns the first item for which `matches` is true, and waits for it if necessary. Rejects if the child
   * exits first.
   */
  next(matches: (item: Item) => boolean = () => true): Promise<Item> {
    const index = this.#kept.findIndex(matches);
    if (index >= 0) return Promise.resolve(this.#kept.splice(index, 1)[0] as Item);
    if (this.#closed !== undefined) return Promise.reject(this.#closed);
    return new Promise((resolve, reject) => this.#waiters.add({ matches, resolve, reject }));
  }

  /** Calls `listener` with every item that arrives from now on. Returns a function that removes the listener. */
  each(listener: (item: Item) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  put(item: Item): void {
    for (const listener of this.#listeners) listener(item);
    for (const waiter of this.#waiters) {
      if (!waiter.matches(item)) continue;
      this.#waiters.delete(waiter);
      return waiter.resolve(item);
    }
    if (this.#listeners.size === 0) this.#kept.push(item);
  }

  close(error: Error): void {
    this.#closed = error;
    for (const waiter of this.#waiters) waiter.reject(error);
    this.#waiters.clear();
  }
}
