// Starts a peer on a real network: it listens, and loads the state of an earlier boot.

import { once } from "node:events";
import { Callbacks, kept } from "../base/callbacks.js";
import { GossipError, type GossipErrorCode } from "../base/core/errors.js";
import { monotonicMs } from "../base/platform-timers.js";
import { collapsed } from "../base/repeated-log-lines.js";
import type { WaitOptions } from "../base/waits.js";
import { MapFile } from "../maps/map-file.js";
import type { Environment } from "../transport/host/environment.js";
import { InThreadNetwork } from "./network/in-thread-network.js";
import type { PeerHealth } from "./network/peer-health.js";
import type { PeerSetup } from "./network/peer-setup.js";
import { advertisedAddress } from "./options/advertised-address.js";
import {
  isUnspecified,
  type PeerOptions,
  type ResolvedOptions,
  resolveOptions,
} from "./options/options.js";
import { findOwnAddress } from "./options/own-address.js";
import { CordonFile } from "./storage/cordon-file.js";
import { SnapshotKeeper } from "./storage/snapshot-saving.js";
import { WorkerNetwork } from "./worker/worker-network.js";

/** The retry interval while the previous process still holds the port or the data directory. */
const RETRY_PAUSE_MS = 50;

const UNNAMED =
  "this cluster has no name, so a wrong seed would merge it with another: give all its peers the same option cluster, unless legacy peers are among them";

/** What a start needs of a peer. */
interface StartablePeer {
  health(): PeerHealth;
  waitFor(isReached: () => boolean, options: WaitOptions): Promise<unknown>;
  stop(): Promise<void>;
}

/**
 * Starts a peer from the application's options. `newPeer` builds it once the port is known. An abort rejects at once,
 * and whatever was started cleans itself up.
 */
export async function startListening<Started extends StartablePeer>(
  given: PeerOptions,
  newPeer: (setup: PeerSetup) => Started,
): Promise<Started> {
  const callbacks = new Callbacks();
  const options = guarded(resolveOptions(given), callbacks);
  const { signal } = options;
  signal?.throwIfAborted();
  const starting = kept(begin(options, callbacks, newPeer));
  if (signal === undefined) return await starting;
  const over = new AbortController();
  const givenUp = once(signal, "abort", { signal: over.signal }).then(() => {
    return Promise.reject(signal.reason);
  });
  try {
    return await Promise.race([starting, kept(givenUp)]);
  } finally {
    over.abort();
  }
}

async function begin<Started extends StartablePeer>(
  resolved: ResolvedOptions,
  callbacks: Callbacks,
  newPeer: (setup: PeerSetup) => Started,
): Promise<Started> {
  const isUnknown = resolved.advertiseAddress === undefined && isUnspecified(resolved.address);
  const options = isUnknown
    ? { ...resolved, advertiseAddress: await findOwnAddress(resolved) }
    : resolved;
  const { logger, signal, dataDir } = options;
  const network = await (options.detector === "worker"
    ? WorkerNetwork.open(options)
    : InThreadNetwork.open(options));
  const { environment } = network;
  const keeper = keeperOf(options, environment);
  const cordonFile = dataDir === undefined ? undefined : new CordonFile(dataDir, logger);
  const mapFile = dataDir === undefined ? undefined : new MapFile(dataDir, options);
  const whenFree = retrying(options, environment);
  let port: number;
  let beginning: PeerSetup["beginning"];
  try {
    beginning = await whenFree("DATA_DIR_IN_USE", async () => await keeper?.open());
    await cordonFile?.read();
    await mapFile?.read();
    port = await whenFree("ADDRESS_IN_USE", () => network.listen());
    if (beginning !== undefined) await keeper?.begin(advertisedAddress(options, port), beginning);
    signal?.throwIfAborted();
  } catch (error) {
    await keeper?.close();
    await network.close();
    throw error;
  }
  const peer = newPeer({
    options,
    environment,
    network,
    port,
    beginning,
    keeper,
    cordonFile,
    mapFile,
    callbacks,
  });
  if (
    options.cluster === "" &&
    (options.tls ?? options.keys) === undefined &&
    options.seeds.length > 0
  )
    logger.info({}, UNNAMED);
  network.serveHealth(() => peer.health());
  if (options.waitForSeeds) await joined(peer, signal);
  return peer;
}

/** Retries, for `listenRetryMs`, taking a resource that an exiting process may still hold. */
function retrying(
  { listenRetryMs, signal, logger }: ResolvedOptions,
  environment: Environment,
): <T>(code: GossipErrorCode, take: () => Promise<T>) => Promise<T> {
  const endAtMs = environment.now() + listenRetryMs;
  return async (code, take) => {
    for (let tries = 0; ; tries += 1) {
      try {
        return await take();
      } catch (error) {
        const isTaken = error instanceof GossipError && error.code === code;
        if (!isTaken || environment.now() >= endAtMs) throw error;
        if (tries === 0)
          logger.info({ code }, `waiting up to ${listenRetryMs} ms: ${error.message}`);
      }
      await new Promise<void>((resolve) => void environment.setTimer(resolve, RETRY_PAUSE_MS));
      signal?.throwIfAborted();
    }
  };
}

/** Waits for the join, and stops the peer if the wait is cancelled. */
async function joined(peer: StartablePeer, signal: AbortSignal | undefined): Promise<void> {
  try {
    await peer.waitFor(() => peer.health().isJoined, { signal });
  } catch (error) {
    await peer.stop();
    throw error;
  }
}

/** Wraps the application's callbacks in the options, so that their faults are contained. */
function guarded(options: ResolvedOptions, callbacks: Callbacks): ResolvedOptions {
  const { allow, logger } = options;
  return {
    ...options,
    logger: collapsed(callbacks.logger(logger), monotonicMs),
    allow: allow === undefined ? undefined : callbacks.rule(allow),
  };
}

function keeperOf(options: ResolvedOptions, environment: Environment): SnapshotKeeper | undefined {
  const { dataDir } = options;
  return dataDir === undefined ? undefined : new SnapshotKeeper({ dataDir, options, environment });
}
