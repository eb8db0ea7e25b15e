// Starts a peer on a real network: opens its port, and loads the state that an earlier run saved.

import { once } from "node:events";
import { Callbacks, kept } from "../base/callbacks.js";
import { GossipError, type GossipErrorCode } from "../base/core/errors.js";
import { parseAddress } from "../base/core/members/address.js";
import { inEmptyContext, keepContext } from "../base/empty-context.js";
import { monotonicMs } from "../base/platform-timers.js";
import { collapsed } from "../base/repeated-log-lines.js";
import { realDisk } from "../base/system/disk.js";
import { pause } from "../base/time/timeouts.js";
import type { WaitOptions } from "../base/time/waits.js";
import { MapFile } from "../maps/map-file.js";
import { type SiblingFolder, StoreFolder } from "../store/disk/store-folder.js";
import { checkSettingsOf } from "./checks/check-settings.js";
import { refuseUnsafeStart } from "./checks/start-refusals.js";
import { namedSource } from "./discovery/seed-source.js";
import { InThreadNetwork } from "./network/in-thread-network.js";
import type { PeerHealth } from "./network/peer-health.js";
import type { PeerSetup } from "./network/peer-setup.js";
import { besideReplica, meetCluster, withOneOffAdvice } from "./one-off-start.js";
import { advertisedAddress } from "./options/advertised-address.js";
import { type PeerOptions, type ResolvedOptions, resolveOptions } from "./options/options.js";
import { withOwnAddress } from "./options/own-address.js";
import type { PeerRuntime } from "./peer-runtime.js";
import { ProjectPorts } from "./project-ports.js";
import { hasSharedPeer } from "./shared-slot.js";
import { existingWorkerDirs, mayMove, WorkerPorts, workerDirs } from "./siblings.js";
import { CordonFile } from "./storage/cordon-file.js";
import { isLocked } from "./storage/data-dir-lock.js";
import { earlierThreadsDir, suitedFirst } from "./storage/project-folders.js";
import { SnapshotKeeper } from "./storage/snapshot-saving.js";
import { WorkerNetwork } from "./worker/worker-network.js";

/** The retry interval while the previous process still holds the port or the data directory. */
const RETRY_PAUSE_MS = 50;
/**
 * How long to wait for a worker thread that a hot reload has replaced to unlock its data folder. The Nitro dev server
 * terminates such a thread after 5 s.
 */
const EARLIER_THREAD_MS = 7_000;

const UNNAMED =
  "this cluster has no name, so a wrong seed would merge it with another: give all its peers the same option cluster, unless legacy peers are among them";

/** The methods of `Peer` that are called while the peer is being started. */
interface StartablePeer {
  readonly runtime: PeerRuntime;
  health(): PeerHealth;
  waitFor(isReached: () => boolean, options: WaitOptions): Promise<unknown>;
  stop(): Promise<void>;
}

/**
 * Starts a peer from the application's options. `newPeer` constructs it after the port has been bound. If the signal
 * aborts, the call rejects immediately, and the resources acquired so far are released in the background.
 */
export async function startListening<Started extends StartablePeer>(
  given: PeerOptions,
  newPeer: (setup: PeerSetup) => Started,
): Promise<Started> {
  const callbacks = new Callbacks();
  const options = guarded(resolveOptions(given), callbacks);
  const { signal } = options;
  signal?.throwIfAborted();
  refuseUnsafeStart(options);
  const starting = kept(inEmptyContext(() => begin(options, callbacks, newPeer)));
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

/**
 * Validates the options and the files that they name, and rejects with the same errors as `Peer.start`. It does not
 * bind a port or lock a data directory.
 */
export async function checkStart(given: PeerOptions): Promise<void> {
  const resolved = resolveOptions(given);
  refuseUnsafeStart(resolved);
  const options = await withOwnAddress(resolved, false);
  const network = await InThreadNetwork.open(options);
  const port =
    parseAddress(options.address)?.port ?? parseAddress(options.advertiseAddress ?? "")?.port;
  try {
    if (port !== undefined)
      network.tls?.setAddress(advertisedAddress(options, port), options.isOneOff);
  } finally {
    await network.close();
  }
}

async function begin<Started extends StartablePeer>(
  resolved: ResolvedOptions,
  callbacks: Callbacks,
  newPeer: (setup: PeerSetup) => Started,
): Promise<Started> {
  let options = await withOwnAddress(resolved, !resolved.isDev && !resolved.isOneOff);
  if (options.isOneOff) options = await besideReplica(options);
  const { cluster, logger, signal } = options;
  const isMovable = mayMove(options) && !options.isOneOff;
  let ports: ProjectPorts | WorkerPorts | undefined;
  const network = await (options.detector === "worker"
    ? WorkerNetwork.open(options)
    : InThreadNetwork.open(options));
  const { environment } = network;
  const retry = { options, environment, endAtMs: environment.now() + (options.listenRetryMs ?? 0) };
  let { keeper, cordonFile, mapFile, beginning }: Partial<PeerSetup> = {};
  let port: number;
  try {
    if (options.dataDir !== undefined) {
      await takeDataDir(retry, options.dataDir, async (dataDir) => {
        keeper = new SnapshotKeeper({ dataDir, options, environment });
        beginning = await keeper.open();
        options = { ...options, dataDir };
        cordonFile = new CordonFile(dataDir, logger);
        mapFile = new MapFile({ disk: realDisk(dataDir), cluster, logger, environment });
      });
    }
    // In development mode, do not redial the saved members. They used random ports, which other programs may have taken
    // since.
    if (options.isDev) beginning &&= { ...beginning, formerMembers: [] };
    if (isMovable) ports = await sharedPorts(options, resolved.dataDir);
    await cordonFile?.read();
    await mapFile?.read();
    const addresses = ports?.addresses ?? [options.address];
    port = await firstFree(retry, "ADDRESS_IN_USE", addresses, (address) =>
      network.listen(address),
    );
    const siblings = (await ports?.occupy(port)) ?? [];
    options = { ...options, seedSources: [...options.seedSources, ...siblings] };
    if (beginning !== undefined) await keeper?.begin(advertisedAddress(options, port), beginning);
    signal?.throwIfAborted();
  } catch (error) {
    ports?.release();
    await keeper?.close();
    await network.close();
    throw error;
  }
  const peer = newPeer({
    options,
    environment,
    network,
    port,
    workerPorts: ports,
    beginning,
    keeper,
    cordonFile,
    mapFile,
    storeFolder: storeFolderOf({ options, environment }, isMovable ? resolved.dataDir : undefined),
    callbacks,
    warnsOfWaits: !options.isOneOff,
    checks: options.isOneOff ? undefined : checkSettingsOf(options.address),
    isProduction: process.env["NODE_ENV"] === "production",
  });
  logRisks(options);
  network.serveHealth(() => peer.health());
  if (options.waitForSeeds || options.isOneOff) await joined(peer, options);
  return peer;
}

function logRisks(options: ResolvedOptions): void {
  const { cluster, tls, keys, seeds, logger } = options;
  if (cluster === "" && (tls ?? keys) === undefined && seeds.length > 0) logger.info({}, UNNAMED);
}

async function sharedPorts(
  options: ResolvedOptions,
  sharedDir: string | undefined,
): Promise<ProjectPorts | WorkerPorts | undefined> {
  if (options.isDev && sharedDir !== undefined) return await ProjectPorts.of(options, sharedDir);
  return WorkerPorts.of(options);
}

/**
 * Creates the `StoreFolder` in which this peer saves its stores, or returns undefined without a data directory. If this
 * process is one of several workers, `sharedDir` is the data directory that all workers share.
 */
function storeFolderOf(
  { options: { dataDir, cluster }, environment }: Pick<PeerSetup, "options" | "environment">,
  sharedDir: string | undefined,
): StoreFolder | undefined {
  if (dataDir === undefined) return undefined;
  if (sharedDir === undefined) return new StoreFolder(realDisk(dataDir), cluster, environment);
  const siblingIn = async (dir: string): Promise<SiblingFolder> => ({
    folder: new StoreFolder(realDisk(dir), cluster, environment),
    isInUse: await isLocked(dir),
  });
  return new StoreFolder(realDisk(dataDir), cluster, environment, async () => {
    const dirs = await existingWorkerDirs(sharedDir);
    return await Promise.all(dirs.filter((dir) => dir !== dataDir).map(siblingIn));
  });
}

/**
 * The context for retrying a start while the peer's port or data directory is in use. `endAtMs` is the deadline for the
 * retries.
 */
interface Retry extends Pick<PeerSetup, "options" | "environment"> {
  readonly endAtMs: number;
}

/**
 * Locks the data directory or, for one of several worker processes, a folder under it. `take` tries to lock one folder,
 * and must reject with DATA_DIR_IN_USE if another peer has locked it.
 */
async function takeDataDir(
  retry: Retry,
  sharedDir: string,
  take: (dir: string) => Promise<void>,
): Promise<void> {
  const { options, environment } = retry;
  if (!mayMove(options)) return await firstFree(retry, "DATA_DIR_IN_USE", [sharedDir], take);
  const earlierDir =
    mayReplaceThread(options) && (await earlierThreadsDir(await existingWorkerDirs(sharedDir)));
  if (earlierDir) {
    // After a hot reload, wait for the replaced worker thread to unlock its folder, and reuse that folder. With a
    // different folder this peer could lose the stores' keys, because the replaced thread may exit before it has handed
    // them over.
    const patient = { ...retry, endAtMs: environment.now() + EARLIER_THREAD_MS };
    try {
      return await firstFree(patient, "DATA_DIR_IN_USE", [earlierDir], take);
    } catch (error) {
      // DATA_DIR_IN_USE means that the earlier worker thread still holds its folder after the wait. This peer then
      // takes another folder below, and runs alongside that thread.
      if (!(error instanceof GossipError && error.code === "DATA_DIR_IN_USE")) throw error;
    }
  }
  const dirs = await workerDirs(sharedDir);
  const ranked = options.isDev ? await suitedFirst(sharedDir, dirs) : dirs;
  await firstFree(retry, "DATA_DIR_IN_USE", ranked, take);
}

/**
 * Whether a hot reload may have started this peer to replace a peer in an earlier worker thread. If so, this peer
 * should wait for that thread to unlock its data folder. Returns false for pool threads that call `Peer.start`
 * directly, whose peers run side by side. Also returns false if the start has a `signal`, which could abort it during
 * the wait.
 */
function mayReplaceThread({ isDev, signal }: ResolvedOptions): boolean {
  const isReloaded = process.env["NITRO_DEV_WORKER_ID"] !== undefined || hasSharedPeer();
  return isDev && isReloaded && signal === undefined;
}

/**
 * Takes the first free port or folder in `places`. If all are in use, it retries until `endAtMs`, because an exiting
 * process may release one soon.
 */
async function firstFree<T>(
  { options, environment, endAtMs }: Retry,
  code: GossipErrorCode,
  places: readonly string[],
  take: (place: string) => Promise<T>,
): Promise<T> {
  const { signal, logger } = options;
  const waitMs = options.listenRetryMs ?? EARLIER_THREAD_MS;
  for (let tries = 0; ; tries += 1) {
    try {
      return await take(places[tries % places.length] ?? "");
    } catch (error) {
      if (!(error instanceof GossipError && error.code === code)) throw error;
      if (tries + 1 < places.length) continue;
      if (environment.now() >= endAtMs) throw withOneOffAdvice(error);
      if (tries === 0) logger.info({ code }, `waiting up to ${waitMs} ms: ${error.message}`);
    }
    await pause(environment, RETRY_PAUSE_MS);
    signal?.throwIfAborted();
  }
}

/** Waits until the peer has joined its cluster. If the wait fails or is aborted, it stops the peer and rejects. */
async function joined(peer: StartablePeer, { isOneOff, signal }: ResolvedOptions): Promise<void> {
  try {
    if (isOneOff) await meetCluster(peer.runtime);
    else await peer.waitFor(() => peer.health().isJoined, { signal });
  } catch (error) {
    await peer.stop();
    throw error;
  }
}

/**
 * Wraps the application's callbacks in the options. They all keep the caller's async context, and errors thrown by the
 * logger or by `allow` are caught.
 */
function guarded(options: ResolvedOptions, callbacks: Callbacks): ResolvedOptions {
  const { allow, logger, health, seedSources } = options;
  return {
    ...options,
    health: health && { ...health, check: keepContext(health.check) },
    seedSources: seedSources.map((source) => namedSource(source.name, keepContext(source))),
    logger: collapsed(callbacks.logger(logger), monotonicMs),
    allow: allow === undefined ? undefined : callbacks.rule(allow),
  };
}
