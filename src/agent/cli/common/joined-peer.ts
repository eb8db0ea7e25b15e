// The one-off peer that a command with `--join` runs in place of asking an agent.

import type { Transport } from "@connectrpc/connect";
import {
  ONCE_SUPPLIED,
  optionsFromEnv,
  Peer,
  printable,
  thrownCode,
  thrownText,
} from "gossip/internal/peer.js";
import { inProcessTransport } from "../../admin/in-process.js";
import { CommandFailed } from "./command-failed.js";
import { EXIT_NO_AGENT } from "./exit-codes.js";
import { setCleanUp } from "./interrupt.js";

/** How long to wait for the members' registry entries, which list the stores, shards and handlers. */
const REGISTRY_TIMEOUT_MS = 2_000;

interface TlsFlags {
  readonly tlsCa?: string;
  readonly tlsCert?: string;
  readonly tlsKey?: string;
}

/** Joins the cluster that the `GOSSIP_` variables describe, until the command ends. */
export async function joinedTransport(flags: TlsFlags): Promise<Transport> {
  const peer = await startPeer(flags);
  setCleanUp(() => peer.leave());
  const { members, features } = peer.runtime;
  members.isSelfHidden = true;
  // Go on after a timeout: the user may be looking for the member that does not answer.
  await features.registry
    .confirmed({ timeoutMs: REGISTRY_TIMEOUT_MS }, { spares: ONCE_SUPPLIED })
    .catch(() => {});
  return inProcessTransport(peer);
}

async function startPeer({ tlsCa, tlsCert, tlsKey }: TlsFlags): Promise<Peer> {
  const options = optionsFromEnv({
    ...process.env,
    GOSSIP_ONE_OFF: "true",
    GOSSIP_TLS_CA: tlsCa,
    GOSSIP_TLS_CERT: tlsCert,
    GOSSIP_TLS_KEY: tlsKey,
  });
  try {
    return await Peer.start(options);
  } catch (cause) {
    if (thrownCode(cause) !== "SEED_UNREACHABLE") throw cause;
    throw new CommandFailed(printable(thrownText(cause)), { exitCode: EXIT_NO_AGENT, cause });
  }
}
