// The votes of holders that publish no ballots, during a rolling upgrade.

import { expect, test } from "vitest";
import { VoterNet } from "../../../test/support/voters/net.js";

function mixedCluster(older, upgraded) {
  const net = new VoterNet();
  for (const address of older) net.start(address, { isOlderHolder: true, isPaused: true });
  net.join(upgraded);
  return { net, ...net.members };
}

function withdraw(net) {
  for (const address of "xy") net.members[address].isOlderHolder = false;
}

function presume(net) {
  for (const address of "xy") net.crash(address, "presumed");
}

test("older holders sign the list, and an upgraded holder proposes it even with a higher address", () => {
  const { c } = mixedCluster("ab", "c");
  expect([c.signers, c.side.verdict]).toEqual(["abc", "larger"]);
  expect(c.ballot.list.proposer).toBe(c.ballot.voter.id);
});

test("an upgraded holder goes on with an older one, while the other upgraded holder is silent", () => {
  const { net, b, c } = mixedCluster("a", "bc");
  net.split("ac", "b");
  net.skip(10_000);
  expect([b.side.verdict, c.side.verdict]).toEqual(["outnumbered", "larger"]);
});

test.each([
  ["goes on after two older holders have withdrawn", withdraw, "larger"],
  ["waits if the end of two older holders is only presumed", presume, "outnumbered"],
])("while another voter is silent, the first voter %s", (_, end, verdict) => {
  const { net, a } = mixedCluster("xy", "ab");
  // The pause keeps `a` from agreeing on a list between the events.
  a.isPaused = true;
  net.split("axy", "b");
  end(net);
  a.isPaused = false;
  net.settle();
  net.skip(10_000);
  expect([a.side.verdict, a.awaited]).toEqual([verdict, "b"]);
});

test("an upgraded voter that withdraws without resigning is only presumed to have ended", () => {
  const { net, a, c, d } = mixedCluster("", "abcd");
  a.isPaused = true;
  net.split("acd", "b");
  for (const member of [c, d]) Object.assign(member, { isPaused: true, text: undefined });
  a.isPaused = false;
  net.settle();
  net.skip(10_000);
  expect([a.endOf(c), a.endOf(d), a.side.verdict]).toEqual(["presumed", "presumed", "outnumbered"]);
});

test("a newcomer presumes a voter's end itself if the only voter here is a stand-in", () => {
  const { net, a } = mixedCluster("x", "a");
  a.isPaused = true;
  const [c] = net.join("c");
  net.crash("a", "presumed");
  net.skip(1_000);
  expect([c.signers, c.side.verdict]).toEqual(["cx", "larger"]);
});
