// A test program for Node's permission model. It starts a peer with a data directory, tries to start a second peer
// there, and stops. It prints the logged warnings, the second peer's outcome and the snapshot counts.

import { Peer } from "../../../dist/index.js";

const [, , dataDir = ""] = process.argv;
const said = [];
const log = (_, message) => said.push(message);
const logger = { debug() {}, info() {}, warn: log, error: log };
const peer = await Peer.start({ address: "127.0.0.1:0", dataDir, logger });
const second = await Peer.start({ address: "127.0.0.1:0", dataDir }).then(
  (other) => other.stop().then(() => "started"),
  (error) => error.code,
);
await peer.stop();
const { snapshotsWritten, snapshotsFailed } = peer.stats();
console.log(JSON.stringify({ said, second, snapshotsWritten, snapshotsFailed }));
