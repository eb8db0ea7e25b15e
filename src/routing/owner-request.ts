// Sends a request to the owner of a key, and follows changes of owner.

import { onAbort } from "../base/abort-listeners.js";
import { GossipError } from "../base/core/errors.js";
import { backoffMs } from "../base/core/random.js";
import type { WaitOptions } from "../base/time/waits.js";
import type { StandardSchema } from "../base/values/standard-schema.js";
import { checkTimeout, type RequestOptions } from "../requests/requests.js";

/** Options of {@link Peer.requestOwner}. */
export interface OwnerRequestOptions<Result extends StandardSchema | undefined = undefined>
  extends Omit<RequestOptions<Result>, "key" | "epoch" | "where"> {
  /** A text filter that selects the members among which keys are distributed. Default: all. */
  readonly where?: string | undefined;
  /**
   * Whether the request may safely run twice. If true, the peer retries it when the owner fails, leaves or loses the
   * key before answering. Default false.
   */
  readonly idempotent?: boolean | undefined;
}

/** Looks up the current owner of one key, and waits for it to change. */
export interface OwnerSource {
  /** The address of the current owner. */
  owner(): string | undefined;
  whyNoOwner(): string;
  waitFor(isReached: () => boolean, options: WaitOptions): Promise<unknown>;
  now(): number;
}

type Ask<Answer> = (
  address: string,
  timeoutMs: number,
  signal: AbortSignal | undefined,
) => Promise<Answer>;

/**
 * The backoff before retrying a request that the presumed owner refused. A refusal means that the two peers' member
 * lists differ, which usually lasts only milliseconds. The delay doubles with each retry.
 */
const RETRY_BACKOFF = { baseMs: 25, maxMs: 1_000 };

/**
 * Sends the request to the key's current owner. After a failure that `mayRetry` allows, it retries until the timeout
 * expires.
 */
export async function askOwner<Answer>(
  source: OwnerSource,
  options: Pick<OwnerRequestOptions, "signal" | "timeoutMs" | "idempotent">,
  ask: Ask<Answer>,
): Promise<Answer> {
  const { signal, idempotent = false } = options;
  const endsAtMs = source.now() + checkTimeout(options.timeoutMs);
  let fault: GossipError | undefined;
  for (let attempt = 1; ; attempt += 1) {
    signal?.throwIfAborted();
    const leftMs = Math.ceil(endsAtMs - source.now());
    const owner = source.owner();
    // If the key has no owner, discard an earlier owner's refusal, so that a timeout reports the missing owner instead.
    if (owner === undefined && fault?.code === "NOT_OWNER") fault = undefined;
    if (leftMs < 1) throw fault ?? new GossipError("NOT_OWNER", source.whyNoOwner());
    if (owner !== undefined) {
      try {
        if (!idempotent) return await ask(owner, leftMs, signal);
        return await whileOwner(source, owner, signal, (each) => ask(owner, leftMs, each));
      } catch (error) {
        if (!(error instanceof GossipError) || !mayRetry(error, idempotent)) throw error;
        fault = error;
      }
    }
    const pauseMs = backoffMs(attempt, RETRY_BACKOFF);
    const timeoutMs = Math.max(0, Math.min(pauseMs, endsAtMs - source.now()));
    await source
      .waitFor(() => source.owner() !== owner, { signal, timeoutMs })
      .catch((error: unknown) => {
        if (!(error instanceof GossipError) || error.code !== "NOT_READY") throw error;
      });
  }
}

/** Runs `ask`, and aborts it as soon as another member becomes the key's owner. */
async function whileOwner<Answer>(
  source: OwnerSource,
  owner: string,
  signal: AbortSignal | undefined,
  ask: (signal: AbortSignal) => Promise<Answer>,
): Promise<Answer> {
  const [request, watch] = [new AbortController(), new AbortController()];
  const stopListening = onAbort(signal, () => request.abort(signal?.reason));
  const message = `${owner} lost the key before it answered`;
  source
    .waitFor(() => (source.owner() ?? owner) !== owner, { signal: watch.signal })
    .then(
      () => request.abort(new GossipError("REQUEST_FAILED", message, { reason: "timed-out" })),
      // Ignore a rejection of the wait for a new owner. Either the request has completed and cancelled the wait, or the
      // same error also fails the request.
      () => {},
    );
  try {
    return await ask(request.signal);
  } finally {
    stopListening();
    watch.abort(message);
  }
}

function mayRetry({ code, reason }: GossipError, idempotent: boolean): boolean {
  if (code === "NOT_OWNER" || reason === "not-sent") return true;
  return idempotent && (reason === "timed-out" || reason?.startsWith("member-") === true);
}
