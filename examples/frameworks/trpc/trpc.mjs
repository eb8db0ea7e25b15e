// A tRPC subscription. It needs the module cluster.mjs of docs/guides/any-framework.md.
// Each event's ID is a topic's cursor, so a client with httpSubscriptionLink resumes at any replica.
// After an event of the type "gap", let the client reload its state.

import { initTRPC, TRPCError, tracked } from "@trpc/server";
import { createHTTPServer } from "@trpc/server/adapters/standalone";
import { json } from "gossip";
import { z } from "zod";
import { peer } from "./cluster.mjs";

const news = peer.topic("news", { codec: json(), retain: { messages: 1_000, forMs: 300_000 } });
const position = z.object({ lastEventId: z.string().nullish() }).optional();

const t = initTRPC.create();
const router = t.router({
  post: t.procedure.input(z.string()).mutation(async ({ input }) => {
    news.publish(input);
    await peer.flush();
  }),
  news: t.procedure.input(position).subscription(async function* ({ input, signal }) {
    const events = news.subscribe({ from: input?.lastEventId || "now", signal });
    // This gives the client a cursor even if the stream breaks before the first message.
    yield tracked(events.cursor, { type: "start" });
    for await (const event of events)
      yield tracked(event.cursor, { type: event.type, text: event.value });
    // The loop ends when the peer leaves. The client reconnects after this error, but not after a return.
    if (!signal.aborted) throw new TRPCError({ code: "SERVICE_UNAVAILABLE" });
  }),
});
createHTTPServer({ router }).listen(process.env.PORT ?? 3000);
