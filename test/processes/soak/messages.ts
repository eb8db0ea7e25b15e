// The IPC messages between the soak test and its worker processes. Times are wall-clock milliseconds.

/**
 * How a peer departs during churn: it leaves gracefully, crashes, or crashes and restarts at once at the same address.
 */
export type Departure = "leave" | "stop" | "restart";

/** A request from the soak test to a worker process. */
export type WorkerRequest =
  | { readonly type: "start"; readonly id: number; readonly seeds: readonly string[] }
  | {
      readonly type: "replace";
      readonly id: number;
      readonly departure: Departure;
      readonly seeds: readonly string[];
    }
  | { readonly type: "update"; readonly id: number }
  /**
   * Announces that the peer at `address` is about to depart, so that reports of its death until `untilMs` are not
   * counted as false.
   */
  | { readonly type: "excuse"; readonly address: string; readonly untilMs: number }
  | { readonly type: "sample" }
  /** Requests each peer's member list, with the latest update that the peer has received from each member. */
  | { readonly type: "list" }
  | { readonly type: "stop" };

/** A worker process's resource use at one moment. */
export interface Sample {
  /** Heap use after garbage collection plus external memory, in bytes. */
  readonly memoryBytes: number;
  readonly residentBytes: number;
  /** The number of open files and sockets. */
  readonly handles: number;
  /** The length of each bounded queue by name, summed over the process's peers. */
  readonly queues: Readonly<Record<string, number>>;
  /** The number of dead members that are still remembered, summed over the process's peers. */
  readonly deadMembers: number;
  readonly suspicions: number;
}

/** One peer's member list. `updates` has the number of the latest update received from each listed address. */
export interface PeerList {
  readonly address: string;
  readonly updates: Readonly<Record<string, number>>;
}

/** A report by the peer `by` that the live member `of` was dead. */
export interface FalseFailure {
  readonly by: string;
  readonly of: string;
  readonly what: string;
  readonly atMs: number;
}

/** A message from a worker process to the soak test. */
export type WorkerReport =
  | { readonly type: "ready" }
  | { readonly type: "started"; readonly id: number; readonly address: string }
  | { readonly type: "excused" }
  | { readonly type: "sample"; readonly sample: Sample }
  | {
      readonly type: "list";
      readonly lists: readonly PeerList[];
      /** A histogram of update propagation delays. Index i counts delays of up to 2^i milliseconds. */
      readonly delays: readonly number[];
      /** The number of updates that were skipped because a later update from the same peer arrived first. */
      readonly overtaken: number;
      readonly eventsDropped: number;
    }
  | { readonly type: "false-failure"; readonly failure: FalseFailure }
  | { readonly type: "stopped" };
