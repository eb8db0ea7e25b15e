// Runs an application as several processes of the built package, one peer each, and deploys it as an operator would.

import { expect, onTestFinished } from "vitest";
import { ProcessCluster } from "../support/process-cluster.js";

export class Deployment extends ProcessCluster {
  /** The values that the application's `stop` function returned in the processes that were stopped gracefully. */
  accounts = [];

  constructor(program) {
    super(program, [], { env: { TSX_TSCONFIG_PATH: "tsconfig.base.json" } });
    onTestFinished(() => this[Symbol.asyncDispose]());
  }

  /** Checks that a process has hit no limit, stops it gracefully, and resolves with the result of its `stop`. */
  async remove(member) {
    expect(await member.call("rejections"), `rejections at ${member.address}`).toEqual({});
    await this.unlist([member]);
    const account = await member.call("stop");
    this.accounts.push(account);
    await member.stop();
    return account;
  }
}
