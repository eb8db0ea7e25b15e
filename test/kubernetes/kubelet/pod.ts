// The life of a pod with one container: the pull, the restarts, the probes and the termination.

import { setTimeout as sleep } from "node:timers/promises";
import { api, CORE } from "../cluster/api.js";
import { log } from "../cluster/events.js";
import { connectPod, disconnectPod } from "../cluster/network.js";
import { Container } from "./container.js";
import { runProbe } from "./probes.js";

/** A kubelet grants this much time even to a pod that is deleted by force. */
const MIN_GRACE_MS = 2_000;
const MAX_BACKOFF_MS = 300_000;

export class Pod {
  readonly name: string;
  readonly node: string;
  readonly ip: string;
  readonly container: Container;
  isReady = false;
  isGone = false;
  readonly #uid: string;
  readonly #spec;
  readonly #network = connectPod();
  readonly #startTime = new Date();
  readonly #ending = new AbortController();
  /** Resolves with the last exit code, once the container has ended for good. */
  readonly #life: Promise<number | undefined>;
  #restartCount = 0;
  #reports: Promise<unknown> = Promise.resolve();

  constructor(object, pullMs: number) {
    this.name = object.metadata.name;
    this.node = object.spec.nodeName;
    this.ip = this.#network.ip;
    this.container = new Container(object, this.#network);
    this.#uid = object.metadata.uid;
    this.#spec = object.spec.containers[0];
    this.#log("scheduled");
    this.#life = this.#live(pullMs);
  }

  get isEnding(): boolean {
    return this.#ending.signal.aborted;
  }

  /** Runs the preStop hook, sends SIGTERM, and kills the container when the grace period ends. */
  async end(graceMs: number): Promise<void> {
    if (this.isEnding) return;
    this.#ending.abort();
    this.#log("terminating");
    const kill = () => this.container.signal("SIGKILL");
    const killer = setTimeout(kill, Math.max(graceMs, MIN_GRACE_MS));
    const hook = this.#spec.lifecycle?.preStop;
    if (hook && this.container.isRunning) await this.container.exec(hook.exec.command);
    this.#log("SIGTERM");
    this.container.signal("SIGTERM");
    const exitCode = (await this.#life) ?? 137;
    clearTimeout(killer);
    if (this.isGone) return;

    disconnectPod(this.#network);
    await this.#report(exitCode === 0 ? "Succeeded" : "Failed", { terminated: { exitCode } });
    const options = { gracePeriodSeconds: 0, preconditions: { uid: this.#uid } };
    await api("DELETE", `${CORE}/pods/${this.name}`, options);
    this.isGone = true;
  }

  /** Disconnects the network before the kill, so that no peer detects the failure from a closed connection. */
  powerOff(): void {
    this.isGone = true;
    this.#ending.abort();
    disconnectPod(this.#network);
    this.container.signal("SIGKILL");
  }

  async #live(pullMs: number): Promise<number | undefined> {
    // A kubelet reports the pod's address only with the container's first status, so DNS lacks it during the pull.
    await this.#wait(pullMs);
    await this.container.prepare();
    let exitCode: number | undefined;
    while (!this.isEnding) {
      exitCode = await this.#runOnce();
      if (this.isEnding) break;
      void this.#report("Running", { waiting: { reason: "CrashLoopBackOff" } });
      const backoffMs = this.#restartCount === 0 ? 1_000 : 5_000 * 2 ** this.#restartCount;
      await this.#wait(Math.min(backoffMs, MAX_BACKOFF_MS));
      this.#restartCount++;
    }
    return exitCode;
  }

  async #runOnce(): Promise<number> {
    const { readinessProbe, livenessProbe, ports } = this.#spec;
    const state = { running: { startedAt: new Date() } };
    const exited = new AbortController();
    const probed = { ip: this.ip, ports, signal: exited.signal };
    const exit = this.container.run();
    void this.#report("Running", state, readinessProbe === undefined);
    void runProbe(readinessProbe, probed, (isUp) => {
      if (isUp !== this.isReady) void this.#report("Running", state, isUp);
    });
    void runProbe(livenessProbe, probed, (isUp) => {
      if (!isUp) this.container.signal("SIGTERM");
    });
    return await exit.finally(() => exited.abort());
  }

  /** Waits, unless the pod ends first. */
  async #wait(ms: number): Promise<void> {
    await sleep(ms, undefined, { signal: this.#ending.signal }).catch(() => {});
  }

  /** Sends the pod's status to the API server, after all earlier reports. */
  async #report(phase: string, state: object, isReady = false): Promise<void> {
    if (this.isGone) return;
    this.isReady = isReady;
    this.#log(isReady ? "ready" : JSON.stringify(state));
    const { name, image } = this.#spec;
    const condition = { status: isReady ? "True" : "False", lastTransitionTime: new Date() };
    const status = {
      phase,
      conditions: ["Ready", "ContainersReady"].map((type) => ({ type, ...condition })),
      containerStatuses: [{ name, image, state, ready: isReady, restartCount: this.#restartCount }],
      podIP: this.ip,
      podIPs: [{ ip: this.ip }],
      startTime: this.#startTime,
    };
    // The uid prevents a late report from updating a StatefulSet's replacement pod, which has the same name.
    const patch = { metadata: { uid: this.#uid }, status };
    const send = () => api("PATCH", `${CORE}/pods/${this.name}/status`, patch);
    this.#reports = this.#reports.then(send);
    await this.#reports;
  }

  #log(event: string): void {
    log(`  ${this.name} on ${this.node} at ${this.ip}: ${event}`);
  }
}
