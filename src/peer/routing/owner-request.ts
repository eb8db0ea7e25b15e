// Sends a request to the owner of a key, and follows changes of owner.

import { GossipError } from "../../core/base/errors.js";
import type { Member } from "../../core/membership/member.js";
import { checkTimeout, type RequestOptions } from "../messages/requests.js";
import type { StandardSchema } from "../messages/standard-schema.js";
import type { WaitOptions } from "../waits.js";

/** Options of {@link Peer.requestOwner}. */
export interface OwnerRequestOptions<Result extends StandardSchema | undefined = undefined>
  extends Omit<RequestOptions<Result>, "key" | "epoch"> {
  /** Whether the request may run twice. If so, the peer retries a request that may have run with the next owner. */
  readonly idempotent?: boolean | undefined;
}

/** Who knows the owners. */
export interface OwnerSource {
  readonly epoch: string;
  owner(key: string): Member | undefined;
  waitFor(isReached: () => boolean, options: WaitOptions): Promise<unknown>;
}

/** After a refusal the lists of the two differ, for some milliseconds: then it is asked again, ever more rarely, or another. */
const FIRST_PAUSE_MS = 25;

/** Asks the owner until one answers, or the time is over; what may have run is not asked again. */
export async function askOwner<Answer>(
  source: OwnerSource,
  key: string,
  options: OwnerRequestOptions<StandardSchema | undefined> & { readonly now: () => number },
  ask: (address: string, timeoutMs: number) => Promise<Answer>,
): Promise<Answer> {
  const { signal, idempotent = false, now } = options;
  const timeoutMs = checkTimeout(options.timeoutMs);
  const endsAtMs = now() + timeoutMs;
  let fault = new GossipError("NOT_OWNER", "nobody owns that key: no member is ready");
  for (let pauseMs = FIRST_PAUSE_MS; ; pauseMs *= 2) {
    signal?.throwIfAborted();
    const leftMs = Math.ceil(endsAtMs - now());
    if (leftMs < 1) throw fault;
    const { epoch } = source;
    const owner = source.owner(key);
    if (owner !== undefined) {
      try {
        // Where it may run twice, one that hangs leaves time for the next.
        return await ask(owner.address, idempotent ? Math.ceil(leftMs / 2) : leftMs);
      } catch (error) {
        if (!(error instanceof GossipError) || !mayGoOn(error, idempotent)) throw error;
        fault = error;
      }
    }
    const pause = { signal, timeoutMs: Math.min(pauseMs, leftMs) };
    await source
      .waitFor(() => source.epoch !== epoch, pause)
      .catch((error: unknown) => {
        if (!(error instanceof GossipError) || error.code !== "NOT_READY") throw error;
      });
  }
}

function mayGoOn({ code, reason }: GossipError, idempotent: boolean): boolean {
  if (code === "NOT_OWNER" || reason === "not-sent") return true;
  return idempotent && (reason === "timed-out" || reason?.startsWith("member-") === true);
}
