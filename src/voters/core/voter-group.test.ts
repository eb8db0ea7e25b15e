import { describe, expect, test } from "vitest";
import { ballot, lettersOf, list } from "../../../test/support/voters/builders.js";
import { VoterNet } from "../../../test/support/voters/net.js";
import { SILENT_VOTE_MS } from "./absences.js";
import { ballotIn, fieldsOfBallot } from "./ballot-format.js";

/** Members that have agreed on their first list. `a` proposes, and breaks ties. */
function cluster(addresses, fields = {}, application = {}) {
  const net = new VoterNet();
  net.join(addresses, fields, application);
  return { net, ...net.members };
}

/** Makes a member receive a ballot whose list has not arrived. */
function receiveUnreadable(member, address) {
  const unreadable = ballot(address, { list: list("z", { origin: 0 }) });
  member.group.onEntry(address, JSON.stringify(fieldsOfBallot(unreadable, () => true)));
}

describe("the first list", () => {
  test("applicants agree on one list, which the lowest address proposes", () => {
    const { a, b, c } = cluster("cab");
    expect(a.signers).toBe("abc");
    expect(a.ballot.list.proposer).toBe(a.ballot.voter.id);
    expect([b.ballot.list, c.ballot.list]).toEqual([a.ballot.list, a.ballot.list]);
    expect([a, b, c].map(({ side }) => side.verdict)).toEqual(["larger", "larger", "larger"]);
  });

  test("a settled group has no deadline, and publishes nothing more", () => {
    const { net, a, b } = cluster("ab");
    const count = a.publications.length;
    net.settle();
    expect([a.group.nextAtMs, b.group.nextAtMs]).toEqual([Infinity, Infinity]);
    expect(a.publications).toHaveLength(count);
  });

  test("no list begins until the registry has confirmed the other members' ballots", () => {
    const { net, a } = cluster("a", { isConfirming: false });
    net.skip(1_000);
    expect([a.signers, a.confirmations.length]).toEqual(["", 1]);
    a.isConfirming = true;
    net.settle();
    expect(a.signers).toBe("a");
  });

  test("no list begins before the peer has joined, unless the group opens alone", () => {
    expect(cluster("a", { hasJoined: false }).a).toMatchObject({
      signers: "",
      hasForgottenSeeds: false,
    });
    expect(cluster("a", { hasJoined: false }, { opensAlone: () => true }).a.signers).toBe("a");
  });

  test("no list begins while seeds are untried, unless the group ignores seeds", () => {
    expect(cluster("a", { untriedSeeds: 1 }, { ignoresSeeds: () => true }).a.signers).toBe("a");
    const { net, a } = cluster("a", { untriedSeeds: 1 });
    expect(a.signers).toBe("");
    a.untriedSeeds = 0;
    net.skip(250);
    expect(a.signers).toBe("a");
  });

  test("no list begins until an operator has forgotten each silent seed", () => {
    const { net, a } = cluster("a", { silentSeeds: ["x", "y"] });
    expect(a.awaited).toBe("xy");
    expect(a.group.forget("x", net.now)).toBe(true);
    net.settle();
    expect([a.signers, a.awaited]).toEqual(["", "y"]);
    a.group.forget("y", net.now);
    net.settle();
    expect(a.signers).toBe("a");
  });

  test("no list begins if a seed falls silent during the confirmation", () => {
    const { net, a } = cluster("a", { isConfirming: false });
    Object.assign(a, { isConfirming: true, silentSeeds: ["x"] });
    net.settle();
    expect(a.signers).toBe("");
  });

  test("a peer that has not joined is told once all its seeds are forgotten", () => {
    const { net, a } = cluster("a", { hasJoined: false, silentSeeds: ["x", "y"] });
    a.group.forget("x", net.now);
    net.settle();
    expect(a.hasForgottenSeeds).toBe(false);
    a.group.forget("y", net.now);
    net.settle();
    expect(a.hasForgottenSeeds).toBe(true);
  });

  test("a silent seed is not presumed to have ended merely because a member has its address", () => {
    const net = new VoterNet();
    const [a, b] = net.join("ab", { silentSeeds: ["b"] });
    expect([a.signers, b.ballot.ends]).toEqual(["", {}]);
  });

  test("an applicant waits for a rival applicant that a split has cut off", () => {
    const { net, a } = cluster("ab", { hasJoined: false });
    net.split("a", "b");
    a.hasJoined = true;
    net.settle();
    expect([a.signers, a.awaited]).toEqual(["", "b"]);
  });

  test("the origin is the wall-clock time, followed by ten random bits", () => {
    const net = new VoterNet();
    const a = net.start("a", { isConfirming: false });
    a.apply();
    net.settle();
    Object.assign(net, { now: 5_000.5, nextId: 2 ** 52 });
    a.isConfirming = true;
    net.settle();
    expect(a.ballot.list.origin).toBe(5_000 * 1_024 + 1_023);
  });

  test("a member that ignores splits does not vote, and outweighs nobody", () => {
    const { a } = cluster("a", { whenSplit: "continue" });
    expect([a.text, a.side.goesOn, a.group.hasOutweighed([])]).toEqual([undefined, true, false]);
  });
});

describe("joins and leaves", () => {
  test("a newcomer has no vote until the voters have signed its admission", () => {
    const { net, b } = cluster("ab");
    b.isPaused = true;
    const [c] = net.join("c");
    expect(c.side.isAdmitted).toBe(false);
    b.isPaused = false;
    net.settle();
    expect([c.side.isAdmitted, c.signers]).toEqual([true, "abc"]);
  });

  test("voters admit a newcomer although seeds are silent", () => {
    const { net, a } = cluster("a");
    a.silentSeeds = ["x"];
    net.join("b");
    expect([a.signers, a.awaited]).toEqual(["ab", ""]);
  });

  test("a proposer pauses 50 ms before it replaces an open proposal", () => {
    const { net, a, b } = cluster("ab");
    b.isPaused = true;
    net.join("c");
    net.join("d");
    net.skip(49);
    expect(lettersOf(a.ballot.proposals[0].signers)).toBe("abc");
    net.skip(1);
    expect(lettersOf(a.ballot.proposals[0].signers)).toBe("abcd");
  });

  test("a proposer admits a later newcomer as soon as it has adopted its proposal", () => {
    const { net, a, b } = cluster("ab");
    b.isPaused = true;
    net.join("c");
    a.isPaused = true;
    b.isPaused = false;
    net.join("d");
    for (const { address, text } of [b, net.members.c, net.members.d])
      a.group.onEntry(address, text);
    a.group.review(net.now);
    expect([a.signers, lettersOf(a.ballot.proposals[0].signers)]).toEqual(["abc", "abcd"]);
  });

  test("a proposer waits for a ballot whose list has not arrived", () => {
    const { net, a } = cluster("ab");
    receiveUnreadable(a, "x");
    net.join("c");
    expect([a.signers, a.group.knowsBallotOf("x")]).toEqual(["ab", false]);
    a.group.onEntry("x", undefined);
    net.settle();
    expect(a.signers).toBe("abc");
  });

  test("a member knows a ballot that has arrived since its last review", () => {
    const { net, a } = cluster("a");
    a.isPaused = true;
    const [b] = net.join("b");
    a.group.onEntry("b", b.text);
    expect(a.group.knowsBallotOf("b")).toBe(true);
  });

  test("a member learns from a ballot that is withdrawn before its next review", () => {
    const { net, a, b } = cluster("ab");
    a.group.resign(net.now);
    a.group.review(net.now);
    b.group.onEntry("a", a.text);
    b.group.onEntry("a", undefined);
    expect(b.endOf(a)).toBe("witnessed");
  });

  test("the voter that loses a tie goes on after the other has resigned", () => {
    const { net, a, b } = cluster("ab");
    a.group.resign(net.now);
    net.settle();
    expect([b.signers, b.side.goesOn]).toEqual(["b", true]);
  });

  test("a member that has resigned signs nothing", () => {
    const { net, b } = cluster("ab");
    const { signed } = b.ballot;
    b.isPaused = true;
    net.join("c");
    b.group.resign(net.now);
    b.isPaused = false;
    net.settle();
    expect(b.ballot.signed).toEqual(signed);
  });

  test("a proposer keeps reviewing while its proposal is open, even if it awaits nobody", () => {
    const { net, a, b } = cluster("abc");
    b.isPaused = true;
    net.crash("c", "witnessed");
    net.skip(50);
    expect([a.ballot.awaited, a.group.nextAtMs]).toEqual([[], net.now + 250]);
  });

  test("a member publishes its resignation for 10 s", () => {
    const { net, a } = cluster("ab");
    a.group.resign(net.now);
    net.settle();
    net.skip(9_999);
    expect(a.text).toBeDefined();
    net.skip(1);
    expect(a.text).toBeUndefined();
  });

  test("a member that has not applied publishes no resignation", () => {
    const { net } = cluster("a");
    const b = net.start("b");
    b.group.resign(net.now);
    net.settle();
    expect(b.publications).toEqual([]);
  });

  test("a hot reload keeps the vote, but a new application after a resignation gets a new one", () => {
    const { net, a } = cluster("a");
    const { id } = a.ballot.voter;
    a.apply();
    expect(a.ballot.voter.id).toBe(id);
    a.group.resign(net.now);
    a.apply();
    net.settle();
    expect(a.ballot.voter.id).not.toBe(id);
    expect(a.side.goesOn).toBe(true);
  });

  test("a group is over 10 s after its last voter has resigned", () => {
    const { net, a } = cluster("a");
    expect(a.group.isOver(net.now + 60_000)).toBe(false);
    net.skip(5_000);
    net.settle();
    a.group.resign(net.now);
    net.settle();
    net.skip(9_999);
    expect(a.group.isOver(net.now)).toBe(false);
    net.skip(1);
    expect([a.group.isOver(net.now), a.text]).toEqual([true, undefined]);
  });
});

describe("a split", () => {
  test("only the larger side goes on, and all go on after the split has healed", () => {
    const { net, a, b, c } = cluster("abc");
    net.split("a", "bc");
    net.skip(1_250);
    expect([a, b, c].map(({ side }) => side.verdict)).toEqual(["outnumbered", "larger", "larger"]);
    expect([a.awaited, b.awaited]).toEqual(["bc", "a"]);
    net.split();
    expect([a.signers, a.awaited, a.side.goesOn]).toEqual(["abc", "", true]);
  });

  test("newcomers do not make the smaller side a quorum", () => {
    const { net, c } = cluster("abc");
    net.split("ab", "cxy");
    const [x] = net.join("xy");
    net.skip(1_250);
    expect([c.side.verdict, x.side.verdict]).toEqual(["outnumbered", "outnumbered"]);
  });

  test("a silent voter loses its vote after two minutes", () => {
    const { net, a } = cluster("abc");
    net.crash("c");
    net.jump(SILENT_VOTE_MS - 1);
    expect(a.side.voters).toEqual(["a", "b", "c"]);
    net.jump(1);
    expect(a.side.voters).toEqual(["a", "b"]);
  });

  test("a member stops awaiting a former voter in the review that drops it from the list", () => {
    const { net, a } = cluster("ab");
    net.crash("b");
    net.jump(SILENT_VOTE_MS);
    expect([a.ballot.list.absent, a.awaited]).toEqual([[], ""]);
  });

  test("an unanswered member without a list only waits", () => {
    expect(cluster("a", { hasJoined: false, isUnanswered: true }).a.side.verdict).toBe("unsure");
  });

  test("the voters agree on a list without a blocked voter's signature", () => {
    const { net, a, b, c } = cluster("abc");
    a.isPaused = true;
    for (const { blocked } of [b, c]) blocked.add("a");
    net.settle();
    expect([b.signers, lettersOf(b.ballot.list.silent)]).toEqual(["bc", "a"]);
  });

  test("a member that the others have to do without proposes nothing", () => {
    const { net, a } = cluster("abc");
    a.blocked.add("a");
    net.settle();
    expect([a.signers, a.ballot.proposals]).toEqual(["abc", []]);
  });

  test.each([
    ["abc", "isolated"],
    ["ab", "larger"],
  ])("an unanswered member of %s is %s", (addresses, verdict) => {
    const { net, b } = cluster(addresses);
    b.isUnanswered = true;
    net.settle();
    expect([b.side.verdict, b.signers]).toEqual([verdict, addresses]);
  });

  test("a group counts a dead member until that member's ballot has been removed", () => {
    const { net, a } = cluster("abc");
    expect(a.group.countsDeadMember).toBe(false);
    a.known.get("c").status = "failed";
    expect(a.group.countsDeadMember).toBe(true);
    net.crash("c");
    expect(a.group.countsDeadMember).toBe(false);
  });

  test("a group has outweighed fewer members than it has, or its own silent voters", () => {
    const { net, a, c } = cluster("abcd");
    net.split("ab", "cd");
    const groups = [["x"], ["c", "d"], ["c", "x"]];
    expect(groups.map((silent) => a.group.hasOutweighed(silent))).toEqual([true, true, false]);
    expect(c.group.hasOutweighed(["a"])).toBe(false);
  });

  test("a group outweighs nobody at a member that lacks its data", () => {
    const { net, a } = cluster("ab", {}, { isWhole: () => false });
    const bystander = net.start("c");
    net.settle();
    expect([a, bystander].map(({ group }) => group.hasOutweighed([]))).toEqual([false, false]);
  });
});

describe("the end of a voter", () => {
  test.each([
    ["witnessed", "b", true],
    ["presumed", "b", true],
    [undefined, "ab", false],
  ])("after a crash whose end is %s, the survivor's list is %s", (end, signers, goesOn) => {
    const { net, b } = cluster("ab");
    net.crash("a", end);
    expect([b.signers, b.side.goesOn]).toEqual([signers, goesOn]);
  });

  test("a witnessed crash counts before the member is declared failed", () => {
    const { net, a, b } = cluster("ab");
    a.isPaused = true;
    b.crashes.set("a", "witnessed");
    b.group.review(net.now);
    expect([b.signers, b.side.voters]).toEqual(["b", ["b"]]);
  });

  test("a newcomer is not proposed if its crash is known when its ballot arrives", () => {
    const { net, a } = cluster("a");
    a.isPaused = true;
    const [b] = net.join("b");
    b.isPaused = true;
    a.crashes.set("b", "witnessed");
    a.isPaused = false;
    net.settle();
    expect([a.ballot.list.number, a.ballot.proposals]).toEqual([1, []]);
  });

  test("a newcomer that witnesses the last voter's crash still waits for silent seeds", () => {
    const { net, a } = cluster("a");
    a.isPaused = true;
    const [b] = net.join("b", { silentSeeds: ["x"] });
    b.crashes.set("a", "witnessed");
    net.settle();
    expect([b.side.goesOn, b.awaited]).toEqual([false, "x"]);
  });

  test("a member ignores a report of its own crash", () => {
    const { net, a } = cluster("a");
    a.known.set("a", { generation: 1 });
    a.crashes.set("a", "witnessed");
    net.settle();
    expect(a.side.goesOn).toBe(true);
  });

  test("each presumed end needs a fresh confirmation of all ballots", () => {
    const { net, a } = cluster("ab");
    a.isConfirming = false;
    net.crash("b", "presumed");
    expect(a.awaited).toBe("b");
    receiveUnreadable(a, "x");
    a.confirmations.pop()();
    a.group.review(net.now);
    expect(a.awaited).toBe("b");
  });

  test("no end is presumed for a voter whose ballot is here", () => {
    const { net, a, b } = cluster("ab");
    a.crashes.set("b", "presumed");
    net.settle();
    expect([a.endOf(b), a.ballot.list.number]).toEqual([undefined, 1]);
  });

  test("a proposer waits for the probe of a failed voter", () => {
    const { net, a } = cluster("abcd");
    a.probing.add("c");
    net.split("ab", "cd");
    expect(a.signers).toBe("abcd");
    a.probing.clear();
    net.skip(250);
    expect(a.signers).toBe("ab");
  });

  test("a proposer waits for the ballot of a live voter, and lets no operator forget it", () => {
    const { net, a } = cluster("abc");
    a.isConfirming = false;
    a.group.onEntry("c", undefined);
    net.settle();
    expect([a.signers, a.group.forget("c", net.now)]).toEqual(["abc", false]);
  });

  test("a restarted process replaces its former self only while no seed is silent", () => {
    const { net, b } = cluster("ab");
    b.silentSeeds = ["x"];
    net.crash("a");
    const [restarted] = net.join("a", { generation: 2, silentSeeds: ["x"] });
    expect(b.side.goesOn).toBe(false);
    b.silentSeeds = [];
    net.settle();
    expect([b.side.goesOn, restarted.side.isAdmitted]).toEqual([true, true]);
  });

  test("while a voter is present, neither a newcomer nor a bystander presumes an end", () => {
    const { net, b } = cluster("ab");
    net.crash("a");
    const crashes = new Map([["a", "presumed"]]);
    const others = [net.start("c", { crashes }), ...net.join("d", { crashes })];
    for (const { known } of others) known.set("a", { generation: 1 });
    net.settle();
    net.skip(1_000);
    expect([b, ...others].map(({ awaited }) => awaited)).toEqual(["a", "a", "a"]);
  });

  test("a member that was taken for ended applies anew", () => {
    const { net, a, c } = cluster("abc");
    const { id } = c.ballot.voter;
    a.crashes.set("c", "witnessed");
    a.group.review(net.now);
    a.crashes.clear();
    net.settle();
    net.skip(50);
    expect(c.ballot.voter.id).not.toBe(id);
    expect([c.signers, c.side.goesOn]).toEqual(["abc", true]);
  });
});

describe("forgetting", () => {
  test("the smaller side goes on once enough silent voters are forgotten", () => {
    const { net, a } = cluster("abc");
    net.split("a", "bc");
    expect(a.group.forget("b", net.now)).toBe(true);
    expect(Object.values(a.ballot.ends)).toEqual(["forgotten"]);
    net.settle();
    expect(a.side.goesOn).toBe(true);
  });

  test("a present voter is not forgotten, even if another member awaits it", () => {
    const { net, a, b } = cluster("abc");
    b.group.onEntry("c", undefined);
    b.group.review(net.now);
    a.receive("b", b.text);
    a.group.review(net.now);
    expect([a.awaited, a.group.forget("c", net.now)]).toEqual(["", false]);
  });

  test("a bystander forgets a seed that an applicant awaits, and publishes that for 10 s", () => {
    const { net, a } = cluster("a", { silentSeeds: ["x"] });
    const bystander = net.start("b");
    net.settle();
    expect(bystander.group.forget("y", net.now)).toBe(false);
    net.settle();
    expect(bystander.text).toBeUndefined();
    expect(bystander.group.forget("x", net.now)).toBe(true);
    net.settle();
    net.skip(9_999);
    expect([a.signers, bystander.text]).toEqual(["a", expect.any(String)]);
  });

  test("all awaited members are forgotten together only if no voter is running", () => {
    const { net, b } = cluster("ab");
    net.crash("a");
    b.group.forgetIfDeserted(net.now);
    expect(b.awaited).toBe("a");
    const [c] = net.join("c");
    net.crash("b");
    c.group.forgetIfDeserted(net.now);
    net.settle();
    expect(c.signers).toBe("c");
  });

  describe("a member that the seeds no longer list", () => {
    const STORE = { mayNeed: () => true, recoveryMs: () => 1_000 };

    test("is forgotten only after it has lost its vote", () => {
      const { net, a } = cluster("abc", { droppedSeeds: ["c"] }, STORE);
      net.crash("c");
      net.jump(SILENT_VOTE_MS - 250);
      expect(a.side.voters).toContain("c");
      net.skip(1_000);
      expect([a.awaited, a.ballot.list.absent]).toEqual(["", []]);
    });

    test("is forgotten with its disk after the recovery time", () => {
      const { net, a } = cluster("a", {}, STORE);
      net.join("b", { directory: 7 }, STORE);
      net.crash("b");
      net.skip(2_000);
      a.droppedSeeds = ["b"];
      net.skip(750);
      expect(a.awaited).toBe("b");
      net.skip(250);
      expect([a.awaited, [...a.side.forgottenDirectories]]).toEqual(["", [7]]);
    });

    test("is not forgotten by a side that has stopped, even if the recovery time is 0", () => {
      const { net, b } = cluster("abc", {}, { ...STORE, recoveryMs: () => 0 });
      net.crash("c");
      net.jump(SILENT_VOTE_MS);
      net.crash("a");
      b.droppedSeeds = ["c"];
      net.skip(1_000);
      expect(b.awaited).toBe("ac");
    });
  });
});

describe("a bystander", () => {
  function withBystander(addresses) {
    const members = cluster(addresses);
    const bystander = members.net.start("z");
    members.net.settle();
    return { ...members, bystander };
  }

  test("publishes nothing and has no deadline while the voters publish their list", () => {
    const { bystander } = withBystander("ab");
    expect([bystander.signers, bystander.publications]).toEqual(["ab", []]);
    expect(bystander.group.nextAtMs).toBe(Infinity);
  });

  test("tells a newcomer of silent voters, so that it begins no second list", () => {
    const { net, bystander } = withBystander("ab");
    net.split("ab", "xz");
    const [x] = net.join("x");
    expect([x.awaited, x.side.goesOn, x.checkedLocally.size]).toEqual(["ab", false, 0]);
    expect(bystander.group.isOver(net.now + 60_000)).toBe(false);
  });

  test("publishes an end that it has witnessed, unless a voter does so within 250 ms", () => {
    const { net, b, bystander } = withBystander("ab");
    net.crash("a");
    bystander.crashes.set("a", "witnessed");
    net.settle();
    net.skip(249);
    expect(bystander.text).toBeUndefined();
    net.skip(1);
    expect(b.signers).toBe("b");
  });

  test("presumes an end itself once no voter is left", () => {
    const { net, a, bystander } = withBystander("a");
    net.crash("a");
    net.skip(1_000);
    bystander.crashes.set("a", "presumed");
    net.skip(250);
    expect(bystander.endOf(a)).toBe("presumed");
  });

  test("remembers a group while any voter has not ended", () => {
    const { net, bystander } = withBystander("ab");
    net.members.b.isPaused = true;
    net.crash("a", "witnessed");
    net.crash("b");
    expect(bystander.text).toBeDefined();
    expect(bystander.group.isOver(net.now + 60_000)).toBe(false);
  });

  test("publishes nothing once all voters have ended, and drops the group 10 s later", () => {
    const { net, bystander } = withBystander("a");
    net.crash("a", "witnessed");
    expect([bystander.text, bystander.group.nextAtMs]).toEqual([undefined, net.now + 10_000]);
    expect(bystander.group.isOver(net.now + 10_000)).toBe(true);
  });

  test("keeps a new group for 10 s, and for as long as another member publishes a ballot", () => {
    const net = new VoterNet();
    const { group } = net.start("z");
    net.settle();
    expect(group.isOver(net.now + 9_999)).toBe(false);
    net.join("a", { hasJoined: false });
    expect(group.isOver(net.now + 10_000)).toBe(false);
  });
});

describe("a saved ballot", () => {
  /** `a` and `b` have crashed unseen. Returns what `a` needs to restart from its disk. */
  function afterPowerCut() {
    const net = new VoterNet();
    const [a, b] = [net.start("a", { directory: 1 }), net.start("b", { directory: 2 })];
    for (const member of [a, b]) member.apply();
    net.settle();
    const diskOf = ({ directory, ballot }) => ({ directory, saved: ballot, generation: 2 });
    return {
      net: Object.assign(new VoterNet(), { nextId: net.nextId }),
      a: diskOf(a),
      b: diskOf(b),
    };
  }

  test("makes a restarted member wait for the other voters' disks, and probe their ports", () => {
    const { net, ...disks } = afterPowerCut();
    const [a] = net.join("a", disks.a);
    expect([a.side.goesOn, a.awaited, [...a.checkedLocally]]).toEqual([false, "b", ["b"]]);
    net.join("b", disks.b);
    expect([a.side.goesOn, a.signers]).toEqual([true, "ab"]);
  });

  test("lets a closed port prove an end only until the member has met a voter", () => {
    const { net, ...disks } = afterPowerCut();
    const [a] = net.join("a", disks.a);
    net.join("b", disks.b);
    a.checkedLocally.clear();
    net.crash("b");
    expect(a.checkedLocally.size).toBe(0);
  });

  test("is harmless if it has no list", () => {
    expect(cluster("a", { saved: ballot("former") }).a.signers).toBe("a");
  });

  test("does not stop a store, whose journals name the members to wait for", () => {
    const { net, ...disks } = afterPowerCut();
    const [a] = net.join("a", disks.a, { hasOwnFiles: true });
    expect([a.side.goesOn, a.signers]).toEqual([true, "a"]);
  });

  test("is published at once if a running member knows only an earlier list", () => {
    const { net, a, c } = cluster("abc");
    net.split("ab", "c");
    net.crash("a");
    const restarted = net.start("x");
    restarted.group.remember(a.ballot);
    net.split("b", "cx");
    expect(c.ballot.list).toEqual(a.ballot.list);
  });
});

describe("with an arbiter", () => {
  const withArbiter = (addresses, application = {}) => {
    const arbiter = { id: "X", fault: undefined };
    return { arbiter, ...cluster(addresses, { arbiter }, application) };
  };

  test("the larger side goes on only once the arbiter has stored its list", () => {
    const { net, a } = withArbiter("abc");
    net.split("ab", "c");
    expect([a.side.goesOn, lettersOf(a.asked.signers)]).toEqual([false, "ab"]);
    net.decide(a);
    expect([a.side.goesOn, a.signers]).toEqual([true, "ab"]);
  });

  test("the smaller side asks 2.5 s later, and stops if the other side has won", () => {
    const { net, a, c } = withArbiter("abc");
    net.split("ab", "c");
    net.decide(a);
    net.skip(2_499);
    expect([c.asked, c.ballot.proposals]).toEqual([undefined, []]);
    net.skip(1);
    net.decide(c);
    expect([c.signers, c.side.verdict]).toEqual(["ab", "outnumbered"]);
  });

  test("nothing is proposed while the arbiter fails, and the larger side then keeps its head start", () => {
    const { net, arbiter, a, c } = withArbiter("abc");
    arbiter.fault = "down";
    net.split("ab", "c");
    net.skip(5_000);
    expect([a.ballot.proposals, a.side.fault]).toEqual([[], expect.stringContaining("down")]);
    arbiter.fault = undefined;
    net.skip(250);
    expect([a.asked, c.asked]).toEqual([expect.anything(), undefined]);
  });

  test("a signed proposal is not sent to an arbiter that has failed since", () => {
    const { net, arbiter, a } = withArbiter("ab");
    net.crash("b");
    a.asked = undefined;
    arbiter.fault = "down";
    net.settle();
    expect(a.asked).toBeUndefined();
  });

  test("a voter that names no arbiter cannot go on without the other voters", () => {
    const { net, a } = cluster("abc");
    a.group.onStored({ ...a.ballot.list, number: 2, arbiter: "X" });
    net.split("ab", "c");
    net.skip(10_000);
    expect([a.side.verdict, a.asked]).toEqual(["outnumbered", undefined]);
  });

  test("a join needs no arbiter", () => {
    const { net, arbiter, a } = withArbiter("ab");
    arbiter.fault = "down";
    net.join("c", { arbiter });
    expect([a.signers, a.asked]).toEqual(["abc", undefined]);
  });

  test("an unanswered member is isolated even in a pair, and asks without awaiting a failure", () => {
    const { net, b } = withArbiter("ab");
    b.isUnanswered = true;
    net.settle();
    expect(b.side.verdict).toBe("isolated");
    net.skip(2_500);
    expect(lettersOf(b.asked.signers)).toBe("b");
  });

  test("a live voter that answers no calls is dropped, but only with an arbiter", () => {
    const excluded = new Set();
    const application = { excluded: () => excluded };
    const [guarded, plain] = [withArbiter("abc", application), cluster("abc", {}, application)];
    excluded.add("c");
    for (const { net } of [guarded, plain]) net.settle();
    expect([lettersOf(guarded.a.asked.signers), plain.a.signers]).toEqual(["ab", "abc"]);
  });

  test("the smaller side's delay runs although the excluded voters' ballots are here", () => {
    const { net, a } = withArbiter("abc");
    a.apply({ excluded: () => new Set("bc") });
    net.settle();
    net.skip(2_500);
    expect(lettersOf(a.asked.signers)).toBe("a");
  });

  test("a proposer that crashes while it asks is awaited until the arbiter has answered", () => {
    const { net, b } = withArbiter("abcd");
    net.crash("d");
    b.isPaused = true;
    net.members.c.isPaused = true;
    net.crash("a", "witnessed");
    net.crash("c", "witnessed");
    b.isPaused = false;
    net.settle();
    expect([b.side.goesOn, b.awaited]).toEqual([false, "ad"]);
    net.skip(2_500);
    net.decide(b);
    expect([b.side.goesOn, b.signers]).toEqual([true, "b"]);
  });
});

describe("a group of more than eight voters", () => {
  const NINE = "abcdefghi";

  test("lets joins add up for the application's admission time, or for 30 s", () => {
    for (const [application, pauseMs] of [
      [{ admissionMs: 3_000 }, 3_000],
      [{}, 30_000],
    ]) {
      const { net, a } = cluster(NINE, {}, application);
      net.join("x");
      net.skip(pauseMs - 1);
      expect(a.signers).toBe(NINE);
      net.skip(1);
      expect(a.signers).toBe(`${NINE}x`);
    }
  });

  test("admits a newcomer at once if only eight voters take work", () => {
    const { net, a, i } = cluster(NINE);
    i.takesWork = false;
    net.join("x");
    expect(a.signers).toBe(`${NINE}x`);
  });

  test("does not pause while another proposal is open", () => {
    const { net, a, b } = cluster(`${NINE}j`);
    b.blocked.add("a").add("j");
    for (const member of Object.values(net.members)) member.isPaused = member !== b;
    net.settle();
    for (const member of Object.values(net.members)) member.isPaused = member === b;
    a.blocked.add("b");
    net.settle();
    expect(a.signers).toBe("acdefghij");
  });

  test("has a stopped member publish whom it awaits, although a lower member does so too", () => {
    const { net, i } = cluster(NINE);
    net.split("abcdefg", "hi");
    net.skip(1_250);
    expect(lettersOf(ballotIn(JSON.parse(i.text)).awaited)).toBe("abcdefg");
  });

  test("has its signers publish once for a new list, where eight voters publish twice", () => {
    const countFor = (addresses) => {
      const { net, b } = cluster(addresses);
      b.publications.length = 0;
      net.join("x");
      return b.publications.length;
    };
    expect([countFor("abcdefgh"), countFor("abcdefg")]).toEqual([1, 2]);
  });
});
