import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { Simulator } from "gossip/simulator";
import { expect, test } from "vitest";
import { startAgent } from "../../../../test/support/agent.js";
import { gossip } from "../../../../test/support/command.js";
import { testFolder } from "../../../../test/support/folder.js";
import { startPeer } from "../../../../test/support/peers.js";
import { needsPosix } from "../../../../test/support/platform.js";
import { MemberChanges } from "./member-programs.js";

/** The first peer watches. `take` returns the names for each event that has members. */
function watched(peers: number) {
  const sim = new Simulator({ seed: 1, peers, start: "converged" });
  const changes = new MemberChanges(sim.peer(0).peer);
  const take = () =>
    Object.fromEntries(
      Object.entries(changes.take())
        .filter(([, members]) => members.length > 0)
        .map(([event, members]) => [event, members.map(({ info }) => info.name).sort()]),
    );
  return { sim, changes, take };
}

test("the first round reports all members as joined, and the next one nothing", () => {
  const { take } = watched(3);
  expect([take(), take()]).toEqual([{ "member-joined": ["peer-0", "peer-1", "peer-2"] }, {}]);
});

test("a burst of updates is one change, from the state of the previous round", () => {
  const { sim, changes, take } = watched(2);
  take();
  for (const step of ["1", "2", "3"]) {
    sim.peer(1).peer.update({ metadata: { step, bytes: Uint8Array.of(255) } });
    sim.runFor(100);
  }
  const [{ info, previous, hasRestarted }, ...others] = changes.take()["member-updated"];
  expect(info.metadata).toEqual({ step: "3", bytes: { base64: "/w==" } });
  expect([previous.info.metadata, hasRestarted, others]).toEqual([{}, false, []]);
});

test("a member that has failed and returned between two rounds is reported as both", () => {
  const { sim, changes, take } = watched(2);
  take();
  changes.onGone({ ...sim.peer(0).peer.members().get(sim.peer(1).address), status: "failed" });
  expect(take()).toEqual({ "member-failed": ["peer-1"], "member-joined": ["peer-1"] });
});

test("a leave and a failure are reported even if their events were dropped", async () => {
  const { sim, take } = watched(4);
  take();
  void sim.peer(1).peer.leave();
  sim.crash(sim.peer(2));
  await sim.runForAsync(10_000);
  expect(take()).toEqual({ "member-left": ["peer-1"], "member-failed": ["peer-2"] });
});

test("gossip agent --on passes members as JSON, and never as part of a command", async () => {
  needsPosix("/bin/sh");
  const [program, log] = ["note.sh", "log"].map((name) => join(testFolder(), name));
  writeFileSync(program, `#!/bin/sh\necho "$GOSSIP_EVENT $#" $(cat) >> ${log}\nexit 3\n`, {
    mode: 0o755,
  });
  writeFileSync(log, "");
  const events = "member-joined,member-left,member-failed,member-updated";
  await using agent = await startAgent(["--name", "agent", "--on", `${events}=${program}`]);
  const lines = () =>
    Array.from(readFileSync(log, "utf8").matchAll(/^(\S+) 0 (.*)\n/gm)).flatMap(([, event, json]) =>
      JSON.parse(json).map(({ info }) => `${event} ${info.name}`),
    );
  const [seeds, name] = [[agent.address], "$(exit);`a`"];
  const leaver = await startPeer({ seeds, info: { name } });
  const crasher = await startPeer({ seeds, info: { name: "crasher" } });
  const joined = ["agent", name, "crasher"].map((each) => `member-joined ${each}`);
  await expect.poll(lines).toEqual(expect.arrayContaining(joined));
  await gossip(["members", "--join"], { env: { GOSSIP_SEEDS: agent.address } });
  await Promise.all([leaver.leave(), crasher.stop()]);
  const all = [...joined, `member-left ${name}`, "member-failed crasher"];
  const changed = () => lines().filter((line) => !line.startsWith("member-updated"));
  await expect.poll(() => changed().sort()).toEqual(all.sort());
  await agent.says("the program for member-joined failed: exit code 3");
});

test("an --on program may write any amount of output", async () => {
  needsPosix("/bin/sh");
  const program = join(testFolder(), "loud.sh");
  writeFileSync(program, "#!/bin/sh\nhead -c 5000000 /dev/zero && exit 3\n", { mode: 0o755 });
  await using agent = await startAgent(["--on", `member-joined=${program}`]);
  expect((await agent.says(/^the program for/)).reason).toBe("exit code 3");
});

test("an agent that a second signal ends kills its running program, even if a third cuts its exit short", async () => {
  needsPosix("/bin/sh");
  const program = join(testFolder(), "slow.sh");
  // Unlike a process id, a connection ends even if nobody reaps the process.
  await using server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const connect = `net.connect(${server.address().port}, "127.0.0.1")`;
  writeFileSync(program, `#!/bin/sh\nexec "${process.execPath}" -e '${connect}'\n`, {
    mode: 0o755,
  });
  const connected = once(server, "connection");
  const thirdSignal = "process.on('exit',()=>process.kill(process.pid))";
  await using agent = await startAgent(["--on", `member-joined=${program}`], {
    env: { NODE_OPTIONS: `--import=data:text/javascript,${thirdSignal}` },
  });
  const [socket] = await connected;
  try {
    agent.signal("SIGTERM");
    await agent.says(/^leaving because/);
    socket.resume();
    // The agent ignores a signal that follows the first one at once.
    await expect.poll(() => socket.closed || void agent.signal("SIGINT")).toBe(true);
  } finally {
    socket.destroy();
  }
});
