// An Apollo Server on the recipe. The query `say` publishes to the subscription `said`.

import { createServer } from "node:http";
import { ApolloServer } from "@apollo/server";
import { expressMiddleware } from "@as-integrations/express5";
import express from "express";
import { optionsFromEnv, Peer } from "gossip";
import { shutDownOnSignal } from "gossip/http";
import { buildSchema } from "graphql";
import { useServer } from "graphql-ws/use/ws";
import { WebSocketServer } from "ws";
import { apolloParts } from "./apollo.mjs";

const peer = await Peer.start(optionsFromEnv());
const { pubsub, options } = apolloParts(peer);
const schema = buildSchema("type Query { say: Boolean } type Subscription { said: String }");
const rootValue = { say: () => pubsub.publish("said", { said: "hello" }).then(() => true) };
const roots = { subscription: { said: () => pubsub.asyncIterator("said") } };
const apollo = new ApolloServer({ schema, rootValue, ...options });
await Promise.all([apollo.start(), peer.ready()]);

const server = createServer(express().use(express.json(), expressMiddleware(apollo)));
const subscriptions = useServer({ schema, roots }, new WebSocketServer({ server }));
async function onShutdown() {
  apollo.assertStarted("onShutdown"); // The signal itself must not have stopped it.
  await subscriptions.dispose();
  await apollo.stop();
}
shutDownOnSignal(peer, { servers: [server.listen(process.env.PORT, "127.0.0.1")], onShutdown });
