// A DNS server on loopback for tests. It answers with the records that the test supplies, or does not answer.

import { createSocket, type Socket } from "node:dgram";
import { once } from "node:events";
import { onTestFinished } from "vitest";

const TYPES: Readonly<Record<number, 4 | 6>> = { 1: 4, 28: 6 };
const NOT_FOUND = 3;

/** Returns the IP addresses for a query, or undefined to send no response. */
export type DnsAnswer = (name: string, family: 4 | 6) => readonly string[] | undefined;

/** SRV records by name, each as `target:port`. */
export type SrvRecords = Readonly<Record<string, readonly string[]>>;

/** Starts a DNS server, and returns its address in the format of `Resolver.setServers`. */
export async function startDnsServer(
  answer: DnsAnswer,
  services: SrvRecords = {},
): Promise<string> {
  const socket = createSocket("udp4");
  socket.on("message", (query, from) => {
    const response = responseTo(query, answer, services);
    if (response !== undefined) socket.send(response, from.port, from.address);
  });
  await bound(socket);
  return `127.0.0.1:${socket.address().port}`;
}

async function bound(socket: Socket): Promise<void> {
  socket.bind(0, "127.0.0.1");
  await once(socket, "listening");
  onTestFinished(() => void socket.close());
}

function responseTo(query: Buffer, answer: DnsAnswer, services: SrvRecords): Buffer | undefined {
  const labels: string[] = [];
  let at = 12;
  for (let length = query[at] ?? 0; length > 0; length = query[at] ?? 0) {
    labels.push(query.toString("latin1", at + 1, at + 1 + length));
    at += 1 + length;
  }
  const question = query.subarray(12, at + 5);
  const family = TYPES[query.readUInt16BE(at + 1)];
  const addresses =
    family === undefined ? (services[labels.join(".")] ?? []) : answer(labels.join("."), family);
  if (addresses === undefined) return undefined;
  const header = Buffer.alloc(12);
  query.copy(header, 0, 0, 2);
  header.writeUInt16BE(addresses.length === 0 ? 0x8180 | NOT_FOUND : 0x8180, 2);
  header.writeUInt16BE(1, 4);
  header.writeUInt16BE(addresses.length, 6);
  return Buffer.concat([
    header,
    question,
    ...addresses.map(family === undefined ? srvRecordOf : recordOf),
  ]);
}

/** Encodes an A or AAAA record. Its name is a pointer to the question's name at byte 12. */
function recordOf(address: string): Buffer {
  const bytes = address.includes(":") ? ipv6Bytes(address) : address.split(".").map(Number);
  const head = Buffer.from([0xc0, 12, 0, bytes.length === 4 ? 1 : 28, 0, 1, 0, 0, 0, 60, 0]);
  return Buffer.concat([head, Buffer.from([bytes.length, ...bytes])]);
}

function srvRecordOf(address: string): Buffer {
  const [target = "", port] = address.split(":");
  const name = target
    .split(".")
    .filter(Boolean)
    .flatMap((label) => [label.length, ...Buffer.from(label)]);
  const data = [0, 0, 0, 0, Number(port) >> 8, Number(port) & 0xff, ...name, 0];
  return Buffer.from([0xc0, 12, 0, 33, 0, 1, 0, 0, 0, 60, 0, data.length, ...data]);
}

/** Converts an IPv6 address, such as fd00::1, to its 16 bytes. */
function ipv6Bytes(address: string): number[] {
  const [before = [], after = []] = address
    .split("::")
    .map((half) => (half === "" ? [] : half.split(":").map((group) => Number.parseInt(group, 16))));
  const zeros = new Array<number>(8 - before.length - after.length).fill(0);
  return [...before, ...zeros, ...after].flatMap((group) => [group >> 8, group & 0xff]);
}
