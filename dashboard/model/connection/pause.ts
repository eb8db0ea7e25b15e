// A delay that ends early when it is aborted, or when the connection to the agent is restored.

const waiting = new Set<() => void>();

/** Resolves after `forMs`, or earlier when `signal` aborts or {@link wakeAll} is called. */
export function pause(forMs: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      clearTimeout(timer);
      waiting.delete(done);
      signal?.removeEventListener("abort", done);
      resolve();
    };
    const timer = setTimeout(done, forMs);
    waiting.add(done);
    signal?.addEventListener("abort", done);
    if (signal?.aborted) done();
  });
}

/** Resolves all pending calls of `pause` immediately. */
export function wakeAll(): void {
  for (const done of [...waiting]) done();
}
