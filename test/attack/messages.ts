// What the processes of the attacks tell each other.

/** What an agent is asked: to look, or to collect its garbage before and begin to measure anew. */
export type AgentRequest = "look" | "settle";

/** What one honest peer sees. */
export interface PeerView {
  readonly address: string;
  readonly listed: readonly string[];
  /** Members that did not answer its latest probe in time. */
  readonly late: readonly string[];
}

/** What a process of honest peers tells. */
export type AgentReport =
  | { readonly type: "started"; readonly addresses: readonly string[]; readonly admin: string }
  | {
      readonly type: "seen";
      readonly residentBytes: number;
      readonly heapBytes: number;
      /** The first peer's links, and the callers that it cut off for their rate. */
      readonly links: number;
      readonly tooFast: number;
      readonly cpuMs: number;
      /** The 99th percentile of how late its event loop was. */
      readonly delayMs: number;
      readonly peers: readonly PeerView[];
    };

/** Whom an attack is for. */
export interface Target {
  readonly port: number;
  readonly adminPort: number;
  /** All honest members, the attacked one first. */
  readonly honest: readonly string[];
}

/** An attack to make. */
export interface AttackOrder {
  readonly name: string;
  readonly target: Target;
  readonly durationMs: number;
}

/** What an attack cost its attacker, and what it saw. */
export interface AttackCost {
  readonly bytes: number;
  readonly connections: number;
  readonly note: string;
}
