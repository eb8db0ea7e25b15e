// The IPC messages between the processes of an attack measurement.

/**
 * A request to an agent process. `look` requests a report. `settle` first collects garbage and resets the event-loop
 * delay measurement, and then reports.
 */
export type AgentRequest = "look" | "settle";

/** One honest peer's view of the cluster: the members that it lists, and the members that answer its probes late. */
export interface PeerView {
  readonly address: string;
  readonly listed: readonly string[];
  /** The members that did not answer this peer's latest probe in time. */
  readonly late: readonly string[];
}

/** A message from a process of honest peers to its parent. */
export type AgentReport =
  | { readonly type: "started"; readonly addresses: readonly string[]; readonly admin: string }
  | {
      readonly type: "seen";
      readonly residentBytes: number;
      readonly heapBytes: number;
      /**
       * The number of links of the first peer in the process. `tooFast` counts the callers that this peer disconnected
       * for exceeding its rate limit.
       */
      readonly links: number;
      readonly tooFast: number;
      readonly cpuMs: number;
      /** The 99th percentile of the process's event-loop delay. */
      readonly delayMs: number;
      readonly peers: readonly PeerView[];
    };

/** The cluster that an attack is aimed at. */
export interface Target {
  readonly port: number;
  readonly adminPort: number;
  /** The addresses of all honest members, starting with the attacked member. */
  readonly honest: readonly string[];
}

/** Instructs the attacker process to run one attack. */
export interface AttackOrder {
  readonly name: string;
  readonly target: Target;
  readonly durationMs: number;
}

/** What an attack cost the attacker, with an optional note on what the attacker observed. */
export interface AttackCost {
  readonly bytes: number;
  readonly connections: number;
  readonly note: string;
}
