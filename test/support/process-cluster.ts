// The base of the tests and benchmarks that run one program in several processes, and control them with `Child.call`.

import { type Child, fork } from "./child.js";
import { LoadBalancer } from "./load-balancer.js";

/** A process, with the address of its peer. */
export type Member = Child & { readonly address: string };

/** `await using` kills all processes at the end of the scope. */
export class ProcessCluster extends LoadBalancer<Member> implements AsyncDisposable {
  readonly #program: Parameters<typeof fork>;
  readonly #forked: Child[] = [];

  constructor(...program: Parameters<typeof fork>) {
    super();
    this.#program = program;
  }

  /** Starts processes that only load the program. */
  fork(count: number): Child[] {
    const children = Array.from({ length: count }, () => fork(...this.#program));
    this.#forked.push(...children);
    return children;
  }

  /**
   * Calls the program's `start(seeds, ...args)`, which must return the address of its peer. The seeds are the serving
   * members, and the process then becomes one of them.
   */
  async join(child: Child, ...args: unknown[]): Promise<Member> {
    const seeds = this.serving.map(({ address }) => address);
    const address = await child.call<string>("start", seeds, ...args);
    const member = Object.assign(child, { address });
    this.serving.push(member);
    return member;
  }

  /** Forks one process, and lets it join. */
  add(...args: unknown[]): Promise<Member> {
    const [child] = this.fork(1);
    return this.join(child, ...args);
  }

  async kill(victims: readonly Child[]): Promise<void> {
    await this.unlist(victims);
    await Promise.all(victims.map((victim) => victim.stop()));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#forked.map((child) => child.stop()));
  }
}

/** Calls a function in all these processes at once. */
export function callAll<Result>(
  children: readonly Child[],
  name: string,
  ...args: unknown[]
): Promise<Result[]> {
  return Promise.all(children.map((child) => child.call<Result>(name, ...args)));
}
