// One OpenTelemetry trace across three processes: `shop` asks `orders`, which writes to a store and publishes to `mail`.

import { AsyncLocalStorage } from "node:async_hooks";
import { fork } from "node:child_process";
import { channel } from "node:diagnostics_channel";
import { type Context, propagation, ROOT_CONTEXT, SpanStatusCode, trace } from "@opentelemetry/api";
import { NodeTracerProvider, type ReadableSpan } from "@opentelemetry/sdk-trace-node";
import { json, Peer, type TracedCall } from "gossip";

const [role = "shop", seed] = process.argv.slice(2);

// An application exports its spans to a collector instead.
function onEnd(span: ReadableSpan): void {
  const { traceId, spanId } = span.spanContext();
  const parent = span.parentSpanContext?.spanId;
  console.log(JSON.stringify({ role, name: span.name, traceId, spanId, parent }));
}
const printer = { onStart() {}, onEnd, async forceFlush() {}, async shutdown() {} };

// OpenTelemetry keeps its context in our storage, so the spans of other instrumentation nest with these.
const storage = new AsyncLocalStorage<Context>();
const active = (): Context => storage.getStore() ?? ROOT_CONTEXT;
new NodeTracerProvider({ spanProcessors: [printer] }).register({
  contextManager: {
    active,
    with: (context, run, self, ...args) => storage.run(context, () => run.apply(self, args)),
    bind: (_, target) => target,
    enable() {
      return this;
    },
    disable() {
      return this;
    },
  },
});

const tracer = trace.getTracer("gossip");
const contexts = new WeakMap<TracedCall, Context>();
channel("gossip:start").bindStore(storage, (message) => {
  const call = message as TracedCall;
  const parent = call.type === "handle" ? propagation.extract(active(), call.headers) : active();
  const context = trace.setSpan(parent, tracer.startSpan(`${call.type} ${call.name}`, {}, parent));
  propagation.inject(context, call.headers);
  contexts.set(call, context);
  return context;
});
channel("gossip:end").subscribe((message) => {
  const call = message as TracedCall;
  const span = trace.getSpan(contexts.get(call) ?? ROOT_CONTEXT);
  if ("error" in call) span?.setStatus({ code: SpanStatusCode.ERROR, message: String(call.error) });
  span?.end();
});

const peer = await Peer.start({ address: "127.0.0.1:0", seeds: seed === undefined ? [] : [seed] });
const placed = peer.topic("placed", { codec: json<string>() });
if (role === "shop") {
  const others = ["orders", "mail"].map((each) =>
    fork(process.argv[1] ?? "", [each, peer.address]),
  );
  const next = (index: number) => new Promise((resolve) => others[index]?.once("message", resolve));
  const [orders] = await Promise.all([next(0), next(1)]);
  await peer.waitFor((members) => members.size === 3);
  await Promise.all([next(1), peer.request(String(orders), "order", "tea")]);
  for (const other of others) other.disconnect();
  await peer.stop();
} else {
  process.once("disconnect", () => peer.stop());
  if (role === "orders") {
    const sold = peer.store("sold");
    peer.handle("order", { codec: json<string>() }, async (item) => {
      await sold.increment(item);
      placed.publish(item);
    });
  }
  process.send?.(peer.address);
  for await (const event of role === "mail" ? placed.subscribe({ from: "retained" }) : []) {
    if (event.type !== "message") continue;
    // A subscriber's loop is the application's own code, so it continues the trace itself.
    tracer.startSpan("send mail", {}, propagation.extract(ROOT_CONTEXT, event.headers)).end();
    process.send?.("sent");
  }
}
