// Lets any number of calls share one AbortSignal. Node warns about a signal with more than ten listeners, and scans all
// listeners to add or remove one. So each signal gets a single listener, which dispatches to our callbacks.

interface Listeners {
  readonly callbacks: Set<() => void>;
  readonly dispatch: () => void;
}

const LISTENERS = new WeakMap<AbortSignal, Listeners>();

function ignore(): void {}

/**
 * Calls back once when the signal is aborted, and returns a function that stops listening. Like
 * `addEventListener`, it does not call back for a signal that is already aborted. The callback must not throw.
 */
export function onAbort(signal: AbortSignal | undefined, callback: () => void): () => void {
  if (signal === undefined) return ignore;
  const { callbacks, dispatch } = LISTENERS.get(signal) ?? listenTo(signal);
  const entry = (): void => callback();
  callbacks.add(entry);
  return () => {
    if (!callbacks.delete(entry) || callbacks.size > 0) return;
    LISTENERS.delete(signal);
    signal.removeEventListener("abort", dispatch);
  };
}

function listenTo(signal: AbortSignal): Listeners {
  const callbacks = new Set<() => void>();
  const dispatch = (): void => {
    LISTENERS.delete(signal);
    for (const callback of callbacks) callback();
  };
  signal.addEventListener("abort", dispatch, { once: true });
  const listeners = { callbacks, dispatch };
  LISTENERS.set(signal, listeners);
  return listeners;
}
