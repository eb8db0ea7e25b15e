// Types for constructing a peer: the inputs that it needs, and the parts that the construction returns.

import type { Callbacks } from "../../base/callbacks.js";
import { CallerAccounts } from "../../base/core/throttling/caller-accounts.js";
import type { MapFile } from "../../maps/map-file.js";
import type { InitialState } from "../../membership/core/discovery/snapshot.js";
import type { StoreFolder } from "../../store/disk/store-folder.js";
import type { Environment } from "../../transport/host/environment.js";
import type { CallHandler, LinkService } from "../../transport/transport.js";
import type { CheckSettings } from "../checks/check-settings.js";
import type { Engine, EngineApi } from "../engine/engine.js";
import type { EngineOrder, EngineSetup, NewMesh } from "../engine/engine-setup.js";
import { newEngine } from "../engine/new-engine.js";
import type { PeerObserver } from "../engine/peer-observer.js";
import type { PeerStats } from "../engine/stats.js";
import type { ResolvedOptions } from "../options/options.js";
import { NO_TLS, type TlsFigures } from "../security/handshake-log.js";
import type { PeerKeys } from "../security/shared-keys.js";
import type { PeerTls } from "../security/tls-reload.js";
import type { CordonFile } from "../storage/cordon-file.js";
import type { SnapshotKeeper } from "../storage/snapshot-saving.js";

/** Everything needed to construct a peer, after its port has been opened. */
export interface PeerSetup {
  readonly options: ResolvedOptions;
  readonly environment: Environment;
  readonly port: number;
  /** Releases the ports reserved for a worker of node:cluster or PM2, or for a process in development mode. */
  readonly workerPorts?: { release(): void } | undefined;
  readonly network: PeerNetwork;
  /**
   * The peer's initial generation, version and former members, as saved by an earlier run of the process. By default
   * the state is derived from the clock.
   */
  readonly beginning?: InitialState | undefined;
  /** Saves snapshots that the peer reads after a restart. */
  readonly keeper?: SnapshotKeeper | undefined;
  /** Persists whether the peer is cordoned across restarts. */
  readonly cordonFile?: CordonFile | undefined;
  readonly mapFile?: MapFile | undefined;
  readonly storeFolder?: StoreFolder | undefined;
  readonly callbacks?: Callbacks | undefined;
  /**
   * Whether to log a warning when an API call waits a long time for the peer to join. In simulations such waits are
   * intentional, and need no warning.
   */
  readonly warnsOfWaits?: boolean | undefined;
  /**
   * Whether NODE_ENV is "production". It is passed in so that simulations do not depend on the environment variable.
   */
  readonly isProduction?: boolean | undefined;
  /** Which checks of the set-up run. Simulated and one-off peers run none. */
  readonly checks?: CheckSettings | undefined;
  /** Is notified of the peer's internal state changes, for the simulator's checkers. */
  readonly observer?: PeerObserver | undefined;
}

/**
 * Owns a peer's port and runs its membership protocol (the engine). There are implementations for this thread, for a
 * worker thread, and for the simulator.
 */
export interface PeerNetwork {
  readonly tls?: Pick<PeerTls, "fault" | "reload"> | undefined;
  readonly keys?: Pick<PeerKeys, "reload" | "ids"> | undefined;
  /** Sets the current addresses of the seed source named `source`. */
  suggest?(source: string, addresses: readonly string[]): void;
  newEngine(order: EngineOrder, newMesh: NewMesh): EngineApi;
  figures(): NetworkFigures;
  /** Makes the gRPC health check answer NOT_SERVING from this point on. */
  announceShutdown?(): void;
  close(): Promise<void>;
}

/** The statistics that the network contributes to `PeerStats`. */
export interface NetworkFigures
  extends TlsFigures,
    Pick<PeerStats, "heldBack" | "faults" | "connectionsNotAccepted"> {
  readonly queues: ReturnType<CallerAccounts["queues"]>;
}

/**
 * The setup of a peer that opens no port, because a host such as the simulator delivers its inbound calls. Such a peer
 * has no `FaultBarrier`, the wrapper that catches internal errors.
 */
export type HostedSetup = Omit<PeerSetup, "network"> &
  Pick<EngineSetup, "codec" | "nativeCodec" | "base" | "nativeBase">;

/** A started peer, its membership protocol (the engine), and the handlers of its inbound calls and links. */
export interface PeerParts<Started> {
  readonly peer: Started;
  readonly engine: Engine;
  readonly handler: CallHandler;
  readonly links: LinkService | undefined;
}

export function startHosted<Started>(
  setup: HostedSetup,
  newPeer: (setup: PeerSetup) => Started,
): PeerParts<Started> {
  const { options, environment } = setup;
  const accounts = new CallerAccounts(options.limits, environment.now());
  let engine: Engine | undefined;
  const network: PeerNetwork = {
    newEngine: (order, newMesh) => {
      engine = newEngine({ ...setup, ...order, accounts }, newMesh);
      return engine;
    },
    figures: () => ({
      queues: accounts.queues(environment.now()),
      heldBack: accounts.heldBack,
      faults: 0,
      connectionsNotAccepted: 0,
      ...NO_TLS,
    }),
    close: () => environment.transport.close(),
  };
  const peer = newPeer({ ...setup, network });
  if (engine === undefined) throw new Error("the peer has not built its engine");
  return { peer, engine, handler: engine.onCall, links: engine.links };
}

export function hasFormerMembers({ beginning }: PeerSetup): boolean {
  return (beginning?.formerMembers.length ?? 0) > 0;
}

/**
 * Whether the peer keeps its port across restarts, so that other members may remember its address and dial it. Always
 * false in development mode, where a restarted process finds the other processes itself.
 */
export function hasFixedPort({ options: { address, isDev } }: PeerSetup): boolean {
  return !isDev && !address.endsWith(":0");
}
