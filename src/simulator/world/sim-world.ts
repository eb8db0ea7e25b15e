// The interface through which simulated transports and links access the rest of the simulation.

import type { CallHandler, LinkService } from "../../transport/transport.js";
import type { World } from "./connection.js";
import type { Costs } from "./costs.js";
import type { Host } from "./host.js";

/** State and lookups shared by all transports of a simulation. */
export interface SimWorld extends World {
  readonly costs: Costs;
  hostAt(address: string): Host | undefined;
  /** The handler of the process that listens at a host. */
  handlerOf(host: Host): CallHandler | undefined;
  /** The service that accepts inbound links for the process at a host. */
  linkServiceOf(host: Host): LinkService | undefined;
  /**
   * Records a simulation step in the trace, and reports it to the observers. For a received answer or frame, `other` is
   * the sender.
   */
  onStep(kind: StepKind, host: Host, amount: number, other?: Host): void;
}

/**
 * The kind of a step at a host: it sends a call or frame, receives a request or frame, receives an answer, or sees a
 * call fail.
 */
export type StepKind = "call" | "request" | "answer" | "failure";
