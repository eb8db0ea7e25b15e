// A test program that occupies every port of a range by connecting from that port to its own server. It then prints
// "full", and holds the ports until it is killed.

import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";

const [first = 0, last = 0] = process.argv.slice(2).map(Number);

const server = createServer(() => {}).listen(0, "127.0.0.1");
await once(server, "listening");
const { port } = server.address() as AddressInfo;
for (let localPort = first; localPort <= last; localPort += 1) {
  const socket = connect({ port, host: "127.0.0.1", localAddress: "0.0.0.0", localPort });
  await once(socket, "connect");
}
console.log("full");
