// The CPU time in which a second process gets all records of a first, on Gossip and on Redis. Both processes count.

import { setTimeout as sleep } from "node:timers/promises";
import { Redis } from "ioredis";
import { startBroker } from "../messages/brokers.js";
import type { Figures } from "../support/report.js";
import { callAll, Replicas } from "./replicas.js";
import { keyOf, LIFETIME_MS, SESSION_BYTES, sessionOf, withEachSession } from "./sessions.js";

/** Redis counts the time of its forked child only once it has reaped it. */
const REAPING_MS = 300;

async function gossipMicroseconds(dist: string, bytes: number): Promise<number[]> {
  await using replicas = new Replicas(dist);
  const both = [...(await replicas.startFilled(1, bytes)), replicas.add()];
  await both[1].call("cpuMicroseconds");
  const before = await callAll<number>(both, "cpuMicroseconds");
  await both[1].call("open");
  await callAll(both, "settled", both.length);
  const after = await callAll<number>(both, "cpuMicroseconds");
  return after.map((time, index) => time - before[index]);
}

async function usedMicroseconds(clients: readonly Redis[]): Promise<number> {
  const texts = await Promise.all(clients.map((client) => client.info("cpu")));
  const times = [...texts.join().matchAll(/used_cpu_(?:sys|user)(?:_children)?:([\d.]+)/g)];
  return times.reduce((sum, [, seconds]) => sum + 1e6 * Number(seconds), 0);
}

async function redisMicroseconds(bytes: number): Promise<number> {
  const brokers = [await startBroker("redis"), await startBroker("redis")];
  const clients = brokers.map((broker) => new Redis(`redis://${broker?.address}`));
  const [primary, replica] = clients;
  await primary.config("SET", "repl-diskless-sync-delay", 0);
  await withEachSession(bytes, (index) =>
    primary.set(keyOf(index), JSON.stringify(sessionOf(index)), "PX", LIFETIME_MS),
  );
  const before = await usedMicroseconds(clients);
  await replica.call("REPLICAOF", ...(brokers[0]?.address.split(":") ?? []));
  while (!(await replica.info("replication")).includes("master_link_status:up")) await sleep(100);
  await sleep(REAPING_MS);
  const after = await usedMicroseconds(clients);
  for (const client of clients) client.disconnect();
  for (const broker of brokers) await broker?.server.stop();
  return after - before;
}

export async function cpuFigures(dist: string, bytes: number): Promise<Figures> {
  const records = bytes / SESSION_BYTES;
  const [sender, receiver] = await gossipMicroseconds(dist, bytes);
  const redis = await redisMicroseconds(bytes);
  return {
    "CPU time of a record at the sender, µs": sender / records,
    "at the receiver, µs": receiver / records,
    "at Redis and its replica, µs": redis / records,
    "both, over Redis": (sender + receiver) / redis,
  };
}
