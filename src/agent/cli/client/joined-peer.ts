// The one-off peer that a command with `--join` runs in place of asking an agent.

import type { Transport } from "@connectrpc/connect";
import {
  isDev,
  ONCE_SUPPLIED,
  optionsFromEnv,
  Peer,
  type PeerOptions,
  printable,
  thrownCode,
  thrownText,
  type Variables,
} from "gossip/internal/peer.js";
import { inProcessTransport } from "../../admin/in-process.js";
import { peerOptionsOf } from "../agent/agent-settings.js";
import { gatherSettings } from "../agent/settings-precedence.js";
import { CommandFailed } from "../common/command-failed.js";
import { EXIT_NO_AGENT } from "../common/exit-codes.js";
import { setCleanUp } from "../common/interrupt.js";
import { takesLonger } from "./takes-longer.js";

/** How long to wait for the members' registry entries, which list the stores, shards and handlers. */
const REGISTRY_TIMEOUT_MS = 2_000;
/** The maximum number of such waits. The wait is repeated only while entries are still being transferred. */
const MAX_REGISTRY_WAITS = 30;
/** How long the command tries to join with one set of options, before it also tries the next. */
const HEAD_START_MS = 2_000;

interface TlsFlags {
  readonly tlsCa?: string;
  readonly tlsCert?: string;
  readonly tlsKey?: string;
}

/** Joins the cluster that the `GOSSIP_` variables describe, until the command ends. */
export async function joinedTransport(flags: TlsFlags): Promise<Transport> {
  const peer = await startPeer(flags);
  setCleanUp(() => peer.leave());
  peer.runtime.members.isSelfHidden = true;
  await awaitRegistry(peer);
  return inProcessTransport(peer);
}

/**
 * Waits for the members' registry entries. If a member does not answer, it warns and goes on, because the user may be
 * looking for that member.
 */
export async function awaitRegistry(peer: Peer): Promise<void> {
  const { registry } = peer.runtime.features;
  const isInTransfer = (): boolean =>
    registry.core.offers.some(
      ({ owner, seq }) => seq > 0 && peer.members().has(owner) && !registry.core.hasCopyOf(owner),
    );
  for (let waits = 1; ; waits += 1) {
    try {
      return await registry.confirmed(
        { timeoutMs: REGISTRY_TIMEOUT_MS },
        { spares: ONCE_SUPPLIED },
      );
    } catch (error) {
      if (thrownCode(error) !== "NOT_READY") throw error;
      if (waits < MAX_REGISTRY_WAITS && isInTransfer()) continue;
      return console.error(
        `gossip: the answer may be incomplete (${printable(thrownText(error))})`,
      );
    }
  }
}

/** Reads the options as an agent does, if `GOSSIP_CONFIG` names a usable config file. */
async function agentOptions(variables: Variables): Promise<PeerOptions | undefined> {
  const config = variables["GOSSIP_CONFIG"];
  if (!config || isDev(variables)) return undefined;
  try {
    const { settings } = await gatherSettings(new Map(), variables, config);
    return peerOptionsOf(settings);
  } catch (error) {
    // The variables may be enough, for example if only the agent's user can read the file.
    console.error(`gossip: GOSSIP_CONFIG is ignored (${printable(thrownText(error))})`);
    return undefined;
  }
}

/**
 * Tries several sets of options, because the environment is ambiguous. `GOSSIP_LISTEN` and the config file may describe
 * the same agent. Or the variable may describe an application, and the file an unrelated agent on the same host. The
 * file's seeds are tried last, because they may lead to the unrelated cluster.
 */
async function startAsAgentOrReplica(variables: Variables, asAgent: PeerOptions): Promise<Peer> {
  const over = new AbortController();
  const withoutFileSeeds = variables["GOSSIP_SEEDS"] ? asAgent : { ...asAgent, seeds: [] };
  const choices = [() => withoutFileSeeds, () => optionsFromEnv(variables), () => asAgent];
  const start = async (choice: () => PeerOptions): Promise<Peer> =>
    await Peer.start({ ...choice(), signal: over.signal });
  const starts: Promise<Peer>[] = [];
  for (const choice of choices) {
    starts.push(start(choice));
    if (!(await takesLonger(Promise.any(starts), HEAD_START_MS).catch(() => true))) break;
  }
  const peer = await Promise.any(starts).catch(({ errors }: AggregateError) => {
    throw errors.at(-1);
  });
  over.abort();
  const leaveIfUnused = async (starting: Promise<Peer>): Promise<void> => {
    const started = await starting;
    if (started !== peer) await started.leave();
  };
  void Promise.allSettled(starts.map(leaveIfUnused));
  return peer;
}

async function startPeer({ tlsCa, tlsCert, tlsKey }: TlsFlags): Promise<Peer> {
  const variables: Variables = {
    ...process.env,
    GOSSIP_ONE_OFF: "true",
    GOSSIP_TLS_CA: tlsCa,
    GOSSIP_TLS_CERT: tlsCert,
    GOSSIP_TLS_KEY: tlsKey,
  };
  const asAgent = await agentOptions(variables);
  try {
    if (asAgent !== undefined && variables["GOSSIP_LISTEN"])
      return await startAsAgentOrReplica(variables, asAgent);
    return await Peer.start(asAgent ?? optionsFromEnv(variables));
  } catch (cause) {
    if (thrownCode(cause) !== "SEED_UNREACHABLE") throw cause;
    throw new CommandFailed(printable(thrownText(cause)), { exitCode: EXIT_NO_AGENT, cause });
  }
}
