// The IPC messages between the test that compares the simulator with real processes (truth.test.ts) and its worker
// processes.

/** A request from the test to a worker. */
export type WorkerRequest =
  | { readonly type: "start"; readonly index: number; readonly seeds: readonly string[] }
  | { readonly type: "update"; readonly index: number; readonly name: string }
  /** Stops a peer without announcing it, to simulate a crash. */
  | { readonly type: "stop"; readonly index: number };

/** A report from a worker to the test. Times are wall-clock milliseconds with a fractional part. */
export type WorkerReport =
  | { readonly type: "ready" }
  | {
      readonly type: "done";
      readonly index: number;
      readonly address: string;
      readonly atMs: number;
    }
  /** A peer's member list has changed. `name` is the member's new name, or undefined if the member was removed. */
  | {
      readonly type: "listed";
      readonly index: number;
      readonly address: string;
      readonly name: string | undefined;
      readonly atMs: number;
    };
