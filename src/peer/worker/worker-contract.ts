// The worker's setup, and its notices to the application's thread. `WorkerHost` has the calls in the other direction.

import type { Logger } from "../../base/logger.js";
import type { MessagesSide } from "../../mesh/messages-driver.js";
import type { EngineListener } from "../engine/engine-setup.js";
import type { ResolvedOptions } from "../options/options.js";
import type { ChannelHandles } from "./thread-channel.js";

/** The worker's `workerData`. */
export interface WorkerSetup {
  readonly handles: ChannelHandles;
  readonly heartbeats: Int32Array;
  readonly options: Omit<ResolvedOptions, "logger" | "health" | "signal" | "seedSources">;
  readonly hasLogger: boolean;
}

/** The notices that the worker sends. */
export interface WorkerNotices
  extends Omit<EngineListener, "onTried" | "onCoreChanged">,
    Pick<MessagesSide, "onLinkReady" | "onLinkOver" | "onData" | "onMemberDead" | "onClockStep"> {
  onCoreChanged(neighbours: ReadonlySet<string>): void;
  log(level: keyof Logger, fields: object, message: string, kind: string | undefined): void;
  /** The network has accepted `bytes` more bytes of messages on this link. */
  onTaken(linkId: number, bytes: number): void;
  /** The peer is leaving; the application's thread answers with `onMessagesSent`. */
  onLeave(withinMs: number): void;
}
