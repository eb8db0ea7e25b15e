// Tests what a peer says when its process has no free file descriptor.

import { expect, test } from "vitest";
import { ROOT } from "../files/packages.js";
import { start } from "../support/child.js";
import { needsLinux } from "../support/platform.js";

const PROGRAM = `
  import { once } from "node:events";
  import { openSync } from "node:fs";
  import { Peer } from "gossip";
  const seed = await Peer.start({ address: "127.0.0.1:0" });
  const seeker = await Peer.start({ address: "127.0.0.1:0", seeds: ["127.0.0.1:1"] });
  await seeker.addSeed("127.0.0.1:1").catch(() => {});
  const before = [seed.health(), seeker.health()];
  const warned = once(process, "warning");
  try {
    for (;;) openSync("/dev/null");
  } catch {}
  const start = await Peer.start({ address: "127.0.0.1:0" }).catch(({ message }) => message);
  await seeker.addSeed(seed.address).catch(() => {});
  const [{ message }] = await warned;
  const after = [start, message, seeker.health().reason, seed.health().warnings[0]];
  console.log(JSON.stringify({ before, after }));
  process.exit();`;

test("a failed start, a failed dial and health() name EMFILE and the limit of open files", async () => {
  needsLinux("ulimit and /proc");
  const script = 'ulimit -n 200 && exec "$0" --input-type=module -e "$1"';
  const { stdout } = await start("sh", ["-c", script, process.execPath, PROGRAM], { cwd: ROOT })
    .ended;
  const { before, after } = JSON.parse(stdout);
  expect(JSON.stringify(before)).not.toContain("EMFILE");
  expect(after).toEqual(Array(4).fill(expect.stringMatching(/EMFILE.*limit of 200 open files/)));
});
