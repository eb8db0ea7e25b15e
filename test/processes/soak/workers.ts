// Lets the soak test start its worker processes, send them requests and receive their reports.

import { type Child, fork } from "../../support/child.js";
import type { WorkerReport, WorkerRequest } from "./messages.js";

const WORKER_FILE = new URL("worker.ts", import.meta.url);

type ReportOf<Type extends WorkerReport["type"]> = Extract<WorkerReport, { type: Type }>;

/** A child process that runs some of the peers. */
export class SoakWorker {
  readonly #child: Child<WorkerReport> = fork(WORKER_FILE, [], {
    execArgv: ["--expose-gc", "--no-enable-source-maps"],
  });
  #isKilled = false;

  static async start(onDeath: (code: number | null) => void): Promise<SoakWorker> {
    const worker = new SoakWorker();
    worker.#child.raisePriority();
    void worker.#child.ended.then(({ code }) => worker.#isKilled || onDeath(code));
    await worker.#child.messages.next(({ type }) => type === "ready");
    return worker;
  }

  send(request: WorkerRequest): void {
    this.#child.send(request);
  }

  onReport(listener: (report: WorkerReport) => void): void {
    this.#child.messages.each(listener);
  }

  /** Sends a request, and waits for a report of `type` that satisfies `matches`. */
  ask<Type extends WorkerReport["type"]>(
    request: WorkerRequest,
    type: Type,
    matches: (report: ReportOf<Type>) => boolean = () => true,
  ): Promise<ReportOf<Type>> {
    const isAnswer = (report: WorkerReport) =>
      report.type === type && matches(report as ReportOf<Type>);
    return this.#child.ask(request, isAnswer) as Promise<ReportOf<Type>>;
  }

  kill(): void {
    this.#isKilled = true;
    this.#child.kill();
  }
}
