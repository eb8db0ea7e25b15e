// Agents of serf, a process each, and a client of each one's RPC in this process: user events and queries.

import { mkdirSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { decodeMultiStream, encode } from "@msgpack/msgpack";
import { ADMIN_OFFSET, SERF_AGENTS } from "../agent-kinds.js";
import { AgentHost } from "../agents.js";
import { type Bus, FIRST_PORT, type OnDelivery } from "./bus.js";

const CONFIG = fileURLToPath(new URL("../../../.cache/bench/serf.json", import.meta.url));

/** What is read of the objects that an agent sends. */
interface Said {
  readonly Error?: string;
  readonly Event?: string;
  readonly Type?: string;
  readonly ID?: number;
  readonly Payload?: string | Uint8Array;
}

type Call = (command: string, body: object) => void;

/** With its defaults, but that an event may be longer than 512 bytes. */
export async function startSerf(members: number, onDelivery: OnDelivery): Promise<Bus> {
  mkdirSync(dirname(CONFIG), { recursive: true });
  writeFileSync(CONFIG, JSON.stringify({ user_event_size_limit: 1_200 }));
  const agents = new AgentHost(undefined, {
    ...SERF_AGENTS,
    run: (...where) => [...SERF_AGENTS.run(...where), `-config-file=${CONFIG}`],
  });
  await agents.ask({ type: "start", first: 0, count: members, port: FIRST_PORT, seed: 0 });
  await agents.ask({ type: "await-listed", size: members });
  const call = clientOf(0, onDelivery);
  for (let member = 1; member < members; member += 1) clientOf(member, onDelivery);
  return {
    publish: (text) => call("event", { Name: "news", Payload: text, Coalesce: false }),
    ask: (text) => call("query", { Name: "echo", Payload: text }),
  };
}

function clientOf(member: number, onDelivery: OnDelivery): Call {
  const port = FIRST_PORT + ADMIN_OFFSET + member;
  const socket = connect({ host: "127.0.0.1", port, noDelay: true });
  let seq = 0;
  const call: Call = (command, body) => {
    seq += 1;
    socket.write(Buffer.concat([encode({ Command: command, Seq: seq }), encode(body)]));
  };
  call("handshake", { Version: 1 });
  call("stream", { Type: "user,query" });
  void read(decodeMultiStream(socket) as AsyncIterable<Said>, call, onDelivery);
  return call;
}

async function read(
  stream: AsyncIterable<Said>,
  call: Call,
  onDelivery: OnDelivery,
): Promise<void> {
  for await (const said of stream) {
    if (said.Error) throw new Error(`serf says: ${said.Error}`);
    if (said.Event === "query") call("respond", { ID: said.ID, Payload: said.Payload });
    if (said.Event === "user" || said.Type === "response")
      onDelivery(Buffer.from(said.Payload ?? "").toString());
  }
}
