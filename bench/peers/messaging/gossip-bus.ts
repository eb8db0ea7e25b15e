// Peers of this package in this process: a topic, and `ask`.

import { Peer } from "gossip";
import { type Bus, FIRST_PORT, type OnDelivery, until } from "./bus.js";

const DECODER = new TextDecoder();

/** With default options. */
export async function startGossip(members: number, onDelivery: OnDelivery): Promise<Bus> {
  const first = await startMember(0, [], onDelivery);
  const others = await Promise.all(
    Array.from({ length: members - 1 }, (_, index) =>
      startMember(index + 1, [first.address], onDelivery),
    ),
  );
  await until(() => [first, ...others].every((peer) => peer.members().size === members));
  const topic = first.topic("news");
  return {
    publish: (text) => topic.publish(Buffer.from(text)),
    ask: async (text) => {
      for await (const reply of first.ask("echo", Buffer.from(text))) {
        if (reply.type === "answered") onDelivery(text);
      }
    },
  };
}

async function startMember(index: number, seeds: string[], onDelivery: OnDelivery): Promise<Peer> {
  const address = `127.0.0.1:${FIRST_PORT + index}`;
  const peer = await Peer.start({ address, info: { name: `m${index}` }, seeds });
  peer.handle("echo", {}, (value) => value);
  void read(peer, onDelivery);
  return peer;
}

async function read(peer: Peer, onDelivery: OnDelivery): Promise<void> {
  for await (const event of peer.topic("news").subscribe()) {
    if (event.type === "message") onDelivery(DECODER.decode(event.value));
  }
}
