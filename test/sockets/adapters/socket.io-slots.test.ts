import { createAdapter } from "gossip/socket.io";
import { Server } from "socket.io";
import { expect, test } from "vitest";
import { startPeer } from "../../support/peers.js";

test("a peer takes 16 socket.io servers for one namespace, and another once one has closed", async () => {
  const peer = await startPeer();
  const create = () => new Server({ adapter: createAdapter(peer) });
  const [first] = Array.from({ length: 16 }, create);
  expect(create).toThrow(expect.objectContaining({ code: "INVALID_OPTION" }));
  await first.of("/").adapter.close();
  expect(create).not.toThrow();
});
