// A host as the comparison sees it: a process with members of one contender.

import type { Child } from "../../test/support/child.js";
import type { HostAnswer, HostRequest } from "./messages.js";

const FIRST_PORT = 20_000;

/** A process that runs `count` members, numbered from `first` on, and speaks the protocol of `messages.ts`. */
export class Host {
  readonly child: Child;
  readonly first: number;
  readonly count: number;
  /** Resolves when the members listen. */
  readonly started: Promise<unknown>;
  #requests = 0;
  #isKilled = false;

  constructor(child: Child, first: number, count: number) {
    this.child = child;
    this.first = first;
    this.count = count;
    this.started = this.ask({ type: "start", first, count, port: FIRST_PORT, seed: 0 });
  }

  ask(request: HostRequest): Promise<Omit<HostAnswer, "id">> {
    this.#requests += 1;
    const id = this.#requests;
    this.child.write(`${JSON.stringify({ ...request, id })}\n`);
    return new Promise((resolve, reject) => {
      this.child.lines
        .next((line) => JSON.parse(line).id === id)
        // A host that was killed on purpose leaves its requests unanswered.
        .then(
          (line) => resolve(JSON.parse(line)),
          (error) => this.#isKilled || reject(error),
        );
    });
  }

  kill(): void {
    this.#isKilled = true;
    this.child.kill();
  }
}
