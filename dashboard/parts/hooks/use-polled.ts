// A hook that polls an admin call while the view is visible.

import type { CallOptions } from "@connectrpc/connect";
import { useCallback, useState } from "preact/hooks";
import { POLL_PERIOD_MS } from "../../model/common/limits.js";
import { isTokenMissing, reasonOf, userCallOptions } from "../../model/connection/admin-client.js";
import { pause } from "../../model/connection/pause.js";
import { useWhileVisible } from "./use-looking.js";

export interface Polled<T> {
  /** The last successful response. It is kept when a later call fails. */
  readonly answer?: T | undefined;
  /** What to show while there is no answer. */
  readonly placeholder: string;
  readonly needsToken?: boolean;
}

const WAITING = { placeholder: "Waiting for the agent …" };

/**
 * Polls `call`, and passes it the previous response each time. When `call` changes, the previous response is discarded.
 */
export function usePolled<T>(call: (options: CallOptions, previous?: T) => Promise<T>): Polled<T> {
  const [state, setState] = useState<Polled<T> & { readonly call?: unknown }>(WAITING);
  const look = async (signal: AbortSignal): Promise<void> => {
    let answer: T | undefined;
    while (!signal.aborted) {
      let placeholder = "";
      let needsToken = false;
      try {
        answer = await call({ ...userCallOptions, signal }, answer);
      } catch (error) {
        placeholder = reasonOf(error);
        needsToken = isTokenMissing(error);
      }
      if (!signal.aborted) setState({ call, answer, placeholder, needsToken });
      await pause(POLL_PERIOD_MS, signal);
    }
  };
  useWhileVisible(useCallback(look, [call]));
  return state.call === call ? state : WAITING;
}
