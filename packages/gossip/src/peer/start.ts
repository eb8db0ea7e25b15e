// Starts a peer on a real network: it listens, and finds out what an earlier boot left.

import { once } from "node:events";
import { CallerAccounts } from "../core/base/caller-accounts.js";
import { GossipError, type GossipErrorCode } from "../core/base/errors.js";
import type { RejectionReason } from "../core/base/rejection.js";
import { linkMessageBytes } from "../core/membership/record-size.js";
import { AddressFilter } from "../transport/address-filter.js";
import { GrpcTransport } from "../transport/grpc.js";
import { NameResolver } from "../transport/name-resolver.js";
import { monotonicMs } from "../transport/platform-timers.js";
import type { CallHandler, LinkService, ListenOptions } from "../transport/transport.js";
import { LINK_METHOD, NativeCodec } from "../wire/native-dialect.js";
import { RecordCodec } from "../wire/record-codec.js";
import { PING_METHOD, SHARE_DATA_METHOD } from "../wire/seed-dialect.js";
import { Callbacks, kept } from "./callbacks.js";
import { type Environment, realEnvironment } from "./environment.js";
import { DEAF, FaultBarrier } from "./fault-barrier.js";
import { Acceptance } from "./monitoring/accept-errors.js";
import type { PeerHealth } from "./monitoring/peer-health.js";
import { collapsed } from "./monitoring/repeated-log-lines.js";
import { sourcesOf } from "./options/custom-lookup.js";
import {
  advertisedAddress,
  type PeerOptions,
  type ResolvedOptions,
  resolveOptions,
} from "./options/options.js";
import type { PeerParts, PeerSetup } from "./peer-setup.js";
import { PeerTls } from "./security/tls-reload.js";
import { refusedService, standardServices } from "./standard-services.js";
import { CordonFile } from "./storage/cordon-file.js";
import { SnapshotKeeper } from "./storage/snapshot-saving.js";
import type { WaitOptions } from "./waits.js";

/** How long a caller may take to send its records; an original is answered within 2 s whatever. */
const RECEIVE_TIMEOUT_MS = 1_500;
/** How long a caller may take to read our answer. */
const SEND_TIMEOUT_MS = 10_000;
/** Until the process before has let go of the port and the data directory, it is tried so often. */
const RETRY_PAUSE_MS = 50;

const SEED_METHODS: readonly string[] = [PING_METHOD, SHARE_DATA_METHOD];
/** For those who call by a dialect that has no place for what this peer asks of them. */
const UNNAMED =
  "this cluster has no name, so a wrong seed would merge it with another: give all its peers the same option cluster, unless peers of the original program are among them";
const SEED_DIALECT_OFF =
  "this peer takes no calls of the seed dialect: its cluster has a name, uses TLS, or allows some alone";

/** The health of a peer that is not there yet. */
const STARTING: PeerHealth = { isJoined: false, score: 0, reason: "it is still starting" };

/** What a start needs of a peer. */
interface StartablePeer {
  health(): PeerHealth;
  waitFor(isReached: () => boolean, options: WaitOptions): Promise<unknown>;
  stop(): Promise<void>;
}

/** What calls and links come to, from the moment on that it is there. */
interface Door<Started> {
  parts: PeerParts<Started> | undefined;
  handler: CallHandler;
  onLink: LinkService["onLink"];
  reject(reason: RejectionReason, from: string): void;
}

/**
 * Starts a peer with options as an application gives them; `startIn` makes it once it is known where it listens. Whoever
 * gives it up is told at once, and what was begun ends by itself.
 */
export async function startListening<Started extends StartablePeer>(
  given: PeerOptions,
  startIn: (setup: PeerSetup) => PeerParts<Started>,
): Promise<Started> {
  const callbacks = new Callbacks();
  const options = guarded(resolveOptions(given), callbacks);
  const { signal } = options;
  signal?.throwIfAborted();
  const starting = kept(begin(options, callbacks, startIn));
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
  options: ResolvedOptions,
  callbacks: Callbacks,
  startIn: (setup: PeerSetup) => PeerParts<Started>,
): Promise<Started> {
  const { limits, logger, signal, dataDir, lookup } = options;
  const tls = options.tls === undefined ? undefined : await PeerTls.open(options.tls, logger);
  const door = closedDoor<Started>();
  const filter = filterOf(options, (from) => door.reject("not-allowed", from));
  const names = new NameResolver(lookup === undefined ? undefined : sourcesOf(lookup));
  const accounts = accountsOf(options);
  const maxLinkMessageBytes = linkMessageBytes(limits);
  const security = { tls: tls?.transport, filter, accounts };
  const transport = new GrpcTransport({ ...limits, maxLinkMessageBytes }, security, names);
  const barrier = new FaultBarrier(logger);
  const acceptance = new Acceptance(logger);
  const environment = barrier.environment(realEnvironment(transport, names));
  const keeper = keeperOf(options, environment);
  const cordonFile = dataDir === undefined ? undefined : new CordonFile(dataDir, logger);
  const whenFree = retrying(options, environment);
  let port: number;
  let address: string;
  let beginning: PeerSetup["beginning"];
  try {
    beginning = await whenFree("DATA_DIR_IN_USE", async () => await keeper?.open());
    const listening = listenOptions(options, door, acceptance);
    await cordonFile?.read();
    port = await whenFree("ADDRESS_IN_USE", () => transport.listen(listening));
    address = advertisedAddress(options, port);
    tls?.beAt(address);
    if (beginning !== undefined) await keeper?.begin(address, beginning);
    signal?.throwIfAborted();
  } catch (error) {
    tls?.close();
    await keeper?.close();
    await transport.close();
    throw error;
  }
  // What is said of ourselves is for us to hear in any case.
  const isAllowed = filter && ((of: string) => of === address || filter.allowsMember(of));
  const codec = new RecordCodec({ ...limits, isAllowed });
  const nativeCodec = new NativeCodec({
    ...limits,
    maxMessageBytes: maxLinkMessageBytes,
    isAllowed,
  });
  const guards = { callbacks, barrier, acceptance };
  const codecs = { codec, nativeCodec, isAllowed };
  const setup = { environment, port, ...codecs, beginning, keeper, cordonFile, tls, guards };
  const parts = startIn({ options, accounts, ...setup });
  if (options.cluster === "" && tls === undefined && options.seeds.length > 0)
    logger.info({}, UNNAMED);
  door.handler = barrier.handler(parts.handler);
  if (parts.links !== undefined) door.onLink = barrier.onLink(parts.links.onLink);
  door.parts = parts;
  if (options.waitForSeeds) await joined(parts.peer, signal);
  return parts.peer;
}

/** Of a peer that is not there yet. */
function closedDoor<Started>(): Door<Started> {
  const door: Door<Started> = {
    parts: undefined,
    handler: () => {},
    onLink: (link) => {
      link.refuse("this peer is still starting");
      return DEAF;
    },
    reject: (reason, from) => door.parts?.engine.reject(reason, from),
  };
  return door;
}

function listenOptions(
  { address, limits, isSeedDialectOff, failureDetection }: ResolvedOptions,
  door: Door<StartablePeer>,
  acceptance: Acceptance,
): ListenOptions {
  const links: LinkService = { method: LINK_METHOD, onLink: (link) => door.onLink(link) };
  return {
    address,
    methods: isSeedDialectOff ? [] : SEED_METHODS,
    handler: (call, respond) => door.handler(call, respond),
    onTooFast: (from) => door.reject("caller-too-fast", from),
    onNotAccepted: (reason) => acceptance.onFailed(reason),
    maxMessages: limits.maxRecordsPerCall,
    receiveTimeoutMs: RECEIVE_TIMEOUT_MS,
    sendTimeoutMs: SEND_TIMEOUT_MS,
    links: failureDetection === "immediate" ? undefined : links,
    streams: [
      ...standardServices(() => door.parts?.peer.health() ?? STARTING),
      ...(isSeedDialectOff ? SEED_METHODS : []).map((method) => {
        return refusedService(method, SEED_DIALECT_OFF, () => door.reject("dialect-off", method));
      }),
    ],
  };
}

/** Tries again, for as long as the options say, what a process that is about to end may still have. */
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

/** Who gives up waiting has no peer either. */
async function joined(peer: StartablePeer, signal: AbortSignal | undefined): Promise<void> {
  try {
    await peer.waitFor(() => peer.health().isJoined, { signal });
  } catch (error) {
    await peer.stop();
    throw error;
  }
}

/** The options, with what is the application's own called where nothing that it does gets further. */
function guarded(options: ResolvedOptions, callbacks: Callbacks): ResolvedOptions {
  const { allow, logger } = options;
  return {
    ...options,
    logger: collapsed(callbacks.logger(logger), monotonicMs),
    allow: allow === undefined ? undefined : callbacks.rule(allow),
  };
}

function filterOf(
  { allowedAddresses }: ResolvedOptions,
  onRefused: (from: string) => void,
): AddressFilter | undefined {
  if (allowedAddresses === undefined) return undefined;
  return new AddressFilter(allowedAddresses, onRefused);
}

function accountsOf({ limits, logger }: ResolvedOptions): CallerAccounts {
  return new CallerAccounts(limits, monotonicMs(), (caller, resource) => {
    const message = `held back ${caller}: it uses more than its share of ${resource}`;
    logger.warn({ caller, resource }, message, `held back ${resource}`);
  });
}

function keeperOf(options: ResolvedOptions, environment: Environment): SnapshotKeeper | undefined {
  const { dataDir } = options;
  return dataDir === undefined ? undefined : new SnapshotKeeper({ dataDir, options, environment });
}
