// A socket.io chat server that emits messages to a room until it is shut down.

import { once } from "node:events";
import { createServer } from "node:http";
import { createAdapter } from "gossip/socket.io";
import { Server } from "socket.io";
import { runApplication } from "./application.js";

runApplication(async (peer) => {
  const http = createServer().listen(0, "127.0.0.1");
  await once(http, "listening");
  const io = new Server(http, { adapter: createAdapter(peer) });
  io.on("connection", (socket) => socket.join("lobby"));
  let sent = 0;
  const say = (text) => io.to("lobby").emit("said", peer.address, ++sent, text);
  const timer = setInterval(() => say("hello"), 5);

  return {
    url: () => `http://127.0.0.1:${http.address().port}`,
    sent: () => sent,
    async stop() {
      clearInterval(timer);
      // Emit a final burst, so that messages are still queued when the server closes and the peer leaves.
      for (let count = 0; count < 500; count += 1) say("bye ".repeat(250));
      await io.close();
      await peer.leave();
      return sent;
    },
  };
});
