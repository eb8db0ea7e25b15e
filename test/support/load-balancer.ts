// Tracks which replicas of an application get traffic, so that a replica can be drained before it is stopped.

import { randomInt } from "node:crypto";

export class LoadBalancer<Replica> {
  /** The replicas that get traffic, oldest first. */
  serving: Replica[] = [];
  readonly #requests = new Map<Promise<unknown>, Replica>();

  /** Makes a request to a replica, by default a random one. `unlist` waits for this request. */
  send<Result>(
    makeRequest: (replica: Replica) => Promise<Result>,
    replica = this.serving[randomInt(this.serving.length)],
  ): Promise<Result> {
    const request = makeRequest(replica);
    this.#requests.set(request, replica);
    return request.finally(() => this.#requests.delete(request));
  }

  /** Ends the traffic to these replicas, and waits for their requests in flight. */
  async unlist(replicas: readonly Replica[]): Promise<void> {
    this.serving = this.serving.filter((replica) => !replicas.includes(replica));
    const inFlight = [...this.#requests].filter(([, replica]) => replicas.includes(replica));
    await Promise.allSettled(inFlight.map(([request]) => request));
  }
}
