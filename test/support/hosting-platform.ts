// Simulates a hosting platform on loopback. Its replicas run a program that the test supplies, and have no disks.

import { setTimeout as pause } from "node:timers/promises";
import { expect, onTestFinished } from "vitest";
import { startNode } from "./child.js";
import { freePorts } from "./hosts.js";
import { LoadBalancer } from "./load-balancer.js";

/**
 * The minimum wait between two deploys. A store treats replicas that start within ten seconds of the oldest replica as
 * part of the same deploy.
 */
const RELEASE_GAP_MS = 11_000;
export const GRACE_MS = 5_000;

/**
 * A simulated hosting platform. It starts and stops application replicas, and balances requests among them. A new
 * replica gets traffic as soon as it answers an HTTP request.
 */
export class Platform extends LoadBalancer {
  readonly all = [];
  /** The module source and extra environment variables with which new replicas are started. */
  release;
  #releasedAtMs = Number.NEGATIVE_INFINITY;

  constructor(program, env = {}) {
    super();
    this.release = { program, env };
  }

  get stderr() {
    return this.all.map(({ child }) => child.stderr).join("");
  }

  async start() {
    const [port, peerPort] = await freePorts(2);
    const address = `127.0.0.1:${peerPort}`;
    const env = {
      NODE_ENV: "production",
      PORT: `${port}`,
      SECRET: "a secret",
      GOSSIP_LISTEN: address,
      // In production, a peer on loopback with neither seeds nor a `dataDir` does not start, so the first replica uses
      // its own address as its seed.
      GOSSIP_SEEDS: this.serving.map((replica) => replica.address).join() || address,
      ...this.release.env,
    };
    const child = startNode(["--input-type=module", "--eval", this.release.program], { env });
    onTestFinished(() => child.stop());
    const replica = { child, address, url: `http://127.0.0.1:${port}` };
    this.all.push(replica);
    const hasAnsweredOrEnded = () => child.hasEnded || fetch(`${replica.url}/unknown`);
    await expect.poll(hasAnsweredOrEnded, { timeout: 60_000 }).toBeTruthy();
    expect(child.hasEnded, child.stderr).toBe(false);
    this.serving.push(replica);
    this.#releasedAtMs = performance.now();
    return replica;
  }

  /**
   * Starts one new replica for each serving replica, and returns the old and the new group when all new replicas are
   * serving.
   */
  async startRelease() {
    await pause(Math.max(0, this.#releasedAtMs + RELEASE_GAP_MS - performance.now()));
    const old = [...this.serving];
    return { old, fresh: await Promise.all(old.map(() => this.start())) };
  }

  async replaceOneAtATime() {
    for (const replica of [...this.serving]) {
      await this.#terminate(replica);
      await this.start();
    }
  }

  async kill(replicas) {
    await this.unlist(replicas);
    await Promise.all(replicas.map(({ child }) => child.stop()));
  }

  /** Sends a request to a random serving replica. Returns the JSON body of the response, and the cookie that it set. */
  request(path, cookie = "", method = "GET") {
    return this.send(async ({ url }) => {
      const response = await fetch(url + path, { method, headers: { cookie } });
      const text = await response.text();
      if (!response.ok) throw new Error(`${path} failed with status ${response.status}: ${text}`);
      return { body: JSON.parse(text), cookie: response.headers.get("set-cookie")?.split(";")[0] };
    });
  }

  async #terminate(replica) {
    await this.unlist([replica]);
    replica.child.kill("SIGTERM");
    await Promise.race([replica.child.ended, pause(GRACE_MS)]);
    await replica.child.stop();
  }
}
