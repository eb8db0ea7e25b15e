// An application that uses the library and the admin service over real sockets, and throws if anything is wrong.

import assert from "node:assert/strict";
import { Peer } from "gossip";
import { startAdmin } from "gossip/admin";
import { Simulator } from "gossip/simulator";

const address = "127.0.0.1:0";

/** Runs the application, and returns the admin service's health response. */
export async function run(dashboardDir) {
  new Simulator({ seed: 1, peers: 3 }).expectAgreement({ withinMs: 60_000 });
  const first = await Peer.start({ address });
  const second = await Peer.start({ address, seeds: [first.address] });
  try {
    await talk(first, second);
    return await askAdmin(first, dashboardDir);
  } finally {
    await Promise.all([first.stop(), second.stop()]);
  }
}

/**
 * Sends a buffer in a request, and provokes an ADDRESS_IN_USE error. Both are worth testing because a test runner may
 * create buffers and errors in another JavaScript realm, where `instanceof` fails.
 */
async function talk(first, second) {
  first.handle("length", {}, (bytes) => bytes.length);
  await second.waitFor((members) => members.size === 2);
  assert.equal(await second.request(first.address, "length", Buffer.from("four")), 4);
  await assert.rejects(Peer.start({ address: first.address }), { code: "ADDRESS_IN_USE" });
}

async function askAdmin(peer, dashboardDir) {
  const admin = await startAdmin(peer, { address, dashboardDir });
  const get = async (path) => (await fetch(`${admin.url}${path}`)).text();
  try {
    assert.match(await get("/"), /<script/);
    assert.match(await get("/metrics"), /^gossip_members/m);
    return await get("/v1/health");
  } finally {
    await admin.close();
  }
}
