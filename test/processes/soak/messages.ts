// The values that the soak test and its worker processes exchange. Times are wall-clock milliseconds.

/**
 * How a peer departs during churn: it leaves gracefully, crashes, or crashes and restarts at once at the same address.
 */
export type Departure = "leave" | "stop" | "restart";

/** A worker process's resource use at one moment. */
export interface Sample {
  /** Heap use after garbage collection plus external memory, in bytes. */
  readonly memoryBytes: number;
  readonly residentBytes: number;
  /** The number of open files and sockets. */
  readonly handles: number;
  /** The length of each queue in `QUEUES` (worker.ts) by name, summed over the process's peers. */
  readonly queues: Readonly<Record<string, number>>;
  /** The number of dead members whose tombstones are still kept, summed over the process's peers. */
  readonly deadMembers: number;
  readonly suspicions: number;
}

/**
 * One peer's member list. `updates` maps each listed address to the sequence number of the latest metadata update
 * received from that member.
 */
export interface PeerList {
  readonly address: string;
  readonly updates: Readonly<Record<string, number>>;
}

/** A false failure detection: the peer `by` reported the member `of` as dead while that member was running. */
export interface FalseFailure {
  readonly by: string;
  readonly of: string;
  readonly what: string;
  readonly atMs: number;
}

/** What the peers of one worker process have received. */
export interface WorkerReport {
  readonly lists: readonly PeerList[];
  /** A histogram of update propagation delays. Index i counts delays of up to 2^i milliseconds. */
  readonly delays: readonly number[];
  /** The number of updates that a peer never saw, because a later update from the same member arrived first. */
  readonly overtaken: number;
  readonly eventsDropped: number;
}
