// Runs an application as several processes of the built package, one peer each, and deploys it as an operator would.

import { expect, onTestFinished } from "vitest";
import { fork } from "../support/child.js";

export class Deployment {
  /** The running processes, oldest first. Each has the `address` of its peer. */
  processes = [];
  /** The values that the application's `stop` function returned in the processes that were stopped gracefully. */
  accounts = [];
  readonly #program;

  constructor(program) {
    this.#program = program;
  }

  /** Starts a process with the running processes as its seeds, and resolves when the new process is ready. */
  async add(...args) {
    const child = fork(this.#program, [], { env: { TSX_TSCONFIG_PATH: "tsconfig.base.json" } });
    onTestFinished(() => child.stop());
    child.address = await child.call(
      "start",
      this.processes.map(({ address }) => address),
      ...args,
    );
    this.processes.push(child);
    return child;
  }

  /** Stops a process gracefully, and resolves with the return value of its `stop` function. */
  async remove(child) {
    await this.expectNoLimitHit(child);
    this.processes = this.processes.filter((other) => other !== child);
    const account = await child.call("stop");
    this.accounts.push(account);
    await child.stop();
    return account;
  }

  async kill(child) {
    this.processes = this.processes.filter((other) => other !== child);
    await child.stop();
  }

  /** Calls a function in every process. */
  callAll(name, ...args) {
    return Promise.all(this.processes.map((child) => child.call(name, ...args)));
  }

  async expectNoLimitHit(child) {
    expect(await child.call("rejections"), `rejections at ${child.address}`).toEqual({});
  }
}
