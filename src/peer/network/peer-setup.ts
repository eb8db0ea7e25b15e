// The inputs for building a peer, and the parts that result.

import type { Callbacks } from "../../base/callbacks.js";
import { CallerAccounts } from "../../base/core/caller-accounts.js";
import type { MapFile } from "../../maps/map-file.js";
import type { Beginning } from "../../membership/core/discovery/snapshot.js";
import type { StoreFolder } from "../../store/disk/store-folder.js";
import type { Environment } from "../../transport/host/environment.js";
import type { CallHandler, LinkService } from "../../transport/transport.js";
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

/** The inputs of a peer whose port is already open. */
export interface PeerSetup {
  readonly options: ResolvedOptions;
  readonly environment: Environment;
  readonly port: number;
  /** The ports of a worker of node:cluster or PM2, or of a process in development. */
  readonly workerPorts?: { release(): void } | undefined;
  readonly network: PeerNetwork;
  /** The state that an earlier boot saved. By default it is derived from the clock. */
  readonly beginning?: Beginning | undefined;
  /** Saves snapshots for the next boot. */
  readonly keeper?: SnapshotKeeper | undefined;
  /** Stores the cordon across restarts. */
  readonly cordonFile?: CordonFile | undefined;
  readonly mapFile?: MapFile | undefined;
  readonly storeFolder?: StoreFolder | undefined;
  readonly callbacks?: Callbacks | undefined;
  /** Whether a long wait for the join causes a warning. Simulations cause such waits on purpose. */
  readonly warnsOfWaits?: boolean | undefined;
  /** Whether NODE_ENV is production. A simulation does not depend on it. */
  readonly isProduction?: boolean | undefined;
  /** Receives each step, for the simulator's checkers. */
  readonly observer?: PeerObserver | undefined;
}

/** Where a peer's engine runs, with its port: in this thread, in a worker, or in the simulator. */
export interface PeerNetwork {
  readonly tls?: Pick<PeerTls, "fault" | "reload"> | undefined;
  readonly keys?: Pick<PeerKeys, "reload" | "ids"> | undefined;
  /** Sets the addresses that the seed source of that name stands for. */
  suggest?(source: string, addresses: readonly string[]): void;
  newEngine(order: EngineOrder, newMesh: NewMesh): EngineApi;
  figures(): NetworkFigures;
  /** gRPC's health check answers NOT_SERVING from now on. */
  announceShutdown?(): void;
  close(): Promise<void>;
}

/** What a network adds to a peer's figures. */
export interface NetworkFigures
  extends TlsFigures,
    Pick<PeerStats, "heldBack" | "faults" | "connectionsNotAccepted"> {
  readonly queues: ReturnType<CallerAccounts["queues"]>;
}

/** The inputs of a peer whose host listens for it, as the simulator does. It has no fault barrier. */
export type HostedSetup = Omit<PeerSetup, "network"> &
  Pick<EngineSetup, "codec" | "nativeCodec" | "base" | "nativeBase">;

/** A started peer, its engine, and the handlers of its inbound calls and links. */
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

/** Whether members may remember this address. In development, the new process finds the others itself. */
export function hasFixedPort({ options: { address, isDev } }: PeerSetup): boolean {
  return !isDev && !address.endsWith(":0");
}
