// A test program that delays packets for slow-road.ts. It receives IP packets wrapped in UDP, holds each for the given
// delay, and forwards it to the host that owns its destination address.

import { createSocket } from "node:dgram";

const [port, delayMs] = process.argv.slice(2).map(Number);
/** The byte offset of the destination address in an IPv4 header. */
const DESTINATION = 16;
const HEADER_BYTES = 20;

const socket = createSocket("udp4");
socket.on("message", (packet) => {
  // Drop everything but IPv4. The only IPv6 packets here are the interface's own housekeeping.
  if (packet.length < HEADER_BYTES || packet.readUInt8(0) >> 4 !== 4) return;
  const [first, , ...rest] = packet.subarray(DESTINATION, HEADER_BYTES);
  // The tunnel address 10.67.0.n belongs to the host with the direct address 10.66.0.n.
  const host = [first, 66, ...rest].join(".");
  setTimeout(() => socket.send(packet, port, host, () => {}), delayMs);
});
socket.bind(port);
