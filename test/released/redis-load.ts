// Clients that keep the Redis ports of several agents busy. They never reconnect or retry, so an error, a closed
// connection, and a lost or repeated write are all faults.

import { deepEqual, equal, ok } from "node:assert/strict";
import { setImmediate, setTimeout as sleep } from "node:timers/promises";
import { frameOf, RespClient } from "../support/redis/resp-client.js";
import { settle } from "./build.js";

const SCRIPT = "return redis.call('INCR', KEYS[1])";
/** How many rounds show that an agent serves. */
const ROUNDS = 20;

export class RedisLoad {
  readonly #users = new Map<string, User>();
  /** The replies of all calls of INCR on the shared counter. */
  readonly #counts: number[] = [];

  async add(address: string): Promise<void> {
    const clients = await Promise.all([1, 2, 3].map(() => RespClient.connect(address)));
    const user = new User(address, clients, this.#counts);
    await user.start();
    this.#users.set(address, user);
  }

  async remove(address: string): Promise<void> {
    await this.#users.get(address).stop();
    this.#users.delete(address);
  }

  /** Waits until the clients of every agent have made more rounds. Throws the first fault that a client has seen. */
  async progress(): Promise<void> {
    const goals = Array.from(this.#users.values(), (user) => ({
      user,
      goal: user.rounds + ROUNDS,
    }));
    await settle(() =>
      goals.flatMap(({ user, goal }) => {
        if (user.fault) throw user.fault;
        return user.rounds < goal ? `the agent at ${user.address} does not serve` : [];
      }),
    );
  }

  /** Stops all clients, and checks that each increment took effect once. */
  async finish(): Promise<void> {
    for (const address of this.#users.keys()) await this.remove(address);
    const counts = this.#counts.toSorted((a, b) => a - b);
    const wrong = counts.findIndex((count, index) => count !== index + 1);
    equal(wrong, -1, `the counter skipped or repeated a value near ${wrong + 1}`);
  }
}

/** One agent's clients: a writer, a worker that blocks on a queue, and a subscriber. */
class User {
  readonly address: string;
  rounds = 0;
  fault: Error | undefined;
  readonly #clients: RespClient[];
  readonly #counts: number[];
  #isStopping = false;
  #running = Promise.resolve();

  constructor(address: string, clients: RespClient[], counts: number[]) {
    this.address = address;
    this.#clients = clients;
    this.#counts = counts;
  }

  async start(): Promise<void> {
    await this.#clients[2].call("SUBSCRIBE", `news:${this.address}`);
    this.#running = this.#run().catch((cause) => {
      this.fault = new Error(`round ${this.rounds + 1} at ${this.address}: ${cause}`, { cause });
    });
  }

  async stop(): Promise<void> {
    this.#isStopping = true;
    await this.#running;
    for (const { socket } of this.#clients) socket.destroy();
    if (this.fault) throw this.fault;
  }

  async #run(): Promise<void> {
    for (; !this.#isStopping; this.rounds += 1) {
      await this.#round(this.rounds + 1);
      // Leaves CPU time to an agent that is starting.
      await sleep(5);
    }
  }

  async #round(round: number): Promise<void> {
    const [writer, worker, subscriber] = this.#clients;
    const [log, last, jobs, news] = ["log", "last", "jobs", "news"].map(
      (name) => `${name}:${this.address}`,
    );
    const job = worker.call("BLPOP", jobs, 0);
    const [counted, scripted, , , , transaction, read, pushed] = await writer.pipeline([
      "INCR counter",
      ["EVAL", SCRIPT, 1, "counter"],
      "MULTI",
      `RPUSH ${log} ${round}`,
      `SET ${last} ${round} EX 3600`,
      "EXEC",
      `GET ${last}`,
      `RPUSH ${jobs} ${round}`,
      `PUBLISH ${news} ${round}`,
    ]);
    for (const reply of [counted, scripted]) {
      ok(reply?.startsWith(":"), `INCR answered ${reply}`);
      this.#counts.push(Number(reply.slice(1)));
    }
    deepEqual([transaction, read, pushed], [["*", `:${round}`, "+OK"], `$${round}`, ":1"]);
    deepEqual(await job, ["*", `$${jobs}`, `$${round}`]);
    deepEqual(await subscriber.next(), ["*", "$message", `$${news}`, `$${round}`]);
    // These leave in two calls, and a primary of either release must run them in order.
    const staggered = writer.call("SET", last, -round);
    await setImmediate().then(setImmediate);
    writer.write(frameOf(["GETSET", last, round]));
    deepEqual([await staggered, await writer.next()], ["+OK", `$${-round}`]);
    // A repeated read, which an agent may answer by itself, must see the other agents' writes.
    const latest = this.#counts.at(-1);
    const seen = await worker.call("GET", "counter");
    ok(Number(seen?.slice(1)) >= latest, `GET answered ${seen} after INCR had answered ${latest}`);
  }
}
