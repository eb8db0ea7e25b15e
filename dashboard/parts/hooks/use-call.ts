// A hook for an admin call that a view makes only one time, because it is too expensive to poll.

import { useEffect, useState } from "preact/hooks";

export interface Outcome<T> {
  readonly answer?: T;
  readonly error?: unknown;
}

/**
 * Runs `call` and returns its outcome, which is empty while the call is pending. The call is cancelled when `call`
 * changes or the component unmounts.
 */
export function useCall<T>(call: (signal: AbortSignal) => Promise<T>): Outcome<T> {
  const [state, setState] = useState<Outcome<T> & { readonly call?: unknown }>({});
  useEffect(() => {
    const stop = new AbortController();
    const settle = (outcome: Outcome<T>): void => {
      if (!stop.signal.aborted) setState({ ...outcome, call });
    };
    call(stop.signal).then(
      (answer) => settle({ answer }),
      (error: unknown) => settle({ error }),
    );
    return () => stop.abort();
  }, [call]);
  return state.call === call ? state : {};
}
