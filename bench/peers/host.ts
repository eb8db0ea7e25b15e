// A host as the comparison sees it: a process with members of one contender.

import { type Child, start } from "../../test/support/child.js";
import type { Namespace } from "../support/namespace.js";
import type { HostAnswer, HostRequest } from "./messages.js";

/** Where a cluster's processes run: a namespace, or this machine where none can be made. */
export type Place = Namespace | undefined;

/** Members of one contender. */
export interface Host {
  /** Its processes. */
  readonly pids: readonly number[];
  /** Asks for one thing; resolves once it is done. */
  ask(request: HostRequest): Promise<Omit<HostAnswer, "id">>;
  /** Ends all its processes at once, as a crash does. */
  kill(): void;
}

/** A host that speaks the protocol of `messages.ts` itself. */
export class LineHost implements Host {
  readonly #child: Child;
  #requests = 0;
  #isKilled = false;

  constructor(place: Place, [program = "", ...args]: readonly string[]) {
    this.#child = start(program, args, {
      namespace: place?.name,
      stdio: ["pipe", "pipe", "inherit"],
    });
  }

  get pids(): readonly number[] {
    return [this.#child.pid];
  }

  ask(request: HostRequest): Promise<Omit<HostAnswer, "id">> {
    this.#requests += 1;
    const id = this.#requests;
    this.#child.write(`${JSON.stringify({ ...request, id })}\n`);
    return new Promise((resolve, reject) => {
      this.#child.lines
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
    this.#child.kill();
  }
}
