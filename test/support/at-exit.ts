// Registers cleanup functions that run when this process exits, including on SIGINT (Ctrl-C), SIGTERM and SIGHUP.

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
const pending = new Set<() => void>();

/**
 * Registers `cleanup` to run when the process exits, and returns a function that runs it early. `cleanup` runs at most
 * once.
 */
export function atExit(cleanup: () => void): () => void {
  const run = (): void => {
    if (!pending.delete(run)) return;
    if (pending.size === 0) listen("off");
    cleanup();
  };
  if (pending.size === 0) listen("on");
  pending.add(run);
  return run;
}

function listen(method: "on" | "off"): void {
  process[method]("exit", runAll);
  for (const signal of SIGNALS) process[method](signal, onSignal);
}

/**
 * Runs the cleanups in reverse order of registration, so that a network namespace is deleted after the processes in it
 * have ended.
 */
function runAll(): void {
  for (const run of [...pending].reverse()) run();
}

function onSignal(signal: NodeJS.Signals): void {
  runAll();
  if (process.listenerCount(signal) === 0) process.kill(process.pid, signal);
}
