// Hides a peer's dials from libraries that patch `net.Socket.prototype.connect` to observe the application's calls. Each
// library is reached through its global, so the package depends on none of them.

interface TraceContext {
  setValue(key: symbol, value: unknown): TraceContext;
}

const OPEN_TELEMETRY = Symbol.for("opentelemetry.js.api.1");
const SUPPRESS_TRACING = Symbol.for("OpenTelemetry SDK Context Key SUPPRESS_TRACING");

interface Instruments {
  readonly __MSW_INTERNAL_CONNECTION_CONTEXT?: { run?<Result>(call: () => Result): Result };
  readonly [OPEN_TELEMETRY]?: {
    readonly context?: {
      active(): TraceContext;
      with<Result>(context: TraceContext, call: () => Result): Result;
    };
  };
}

/** Runs `connect`, which must open exactly one socket. */
export function uninstrumented<Result>(connect: () => Result): Result {
  return untraced(() => unmocked(connect));
}

/** OpenTelemetry would record each redial of a crashed member as a trace with an error. */
function untraced<Result>(connect: () => Result): Result {
  const context = (globalThis as Instruments)[OPEN_TELEMETRY]?.context;
  if (context === undefined) return connect();
  return context.with(context.active().setValue(SUPPRESS_TRACING, true), connect);
}

/** An HTTP/2 session hangs on a socket that nock 15 or msw 3 has intercepted, even if they pass it through. */
function unmocked<Result>(connect: () => Result): Result {
  const bypass = (globalThis as Instruments).__MSW_INTERNAL_CONNECTION_CONTEXT;
  return bypass?.run === undefined ? connect() : bypass.run(connect);
}
