// The outcome of a call that a view makes once, because it is too costly to repeat.

import { useEffect, useState } from "preact/hooks";

export interface Outcome<T> {
  readonly answer?: T;
  readonly error?: unknown;
}

/** Empty while the call runs. A different `call` cancels it, and so does leaving the view. */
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
