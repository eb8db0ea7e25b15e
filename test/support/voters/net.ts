// Connects the VoterGroups of a few members, in place of the registry, the membership and the arbiter. Ballots arrive at
// once, and time passes only when a test says so. Each member's address is one letter.

import { mayReplace } from "../../../src/voters/core/agreement.js";
import { VoterGroup } from "../../../src/voters/core/voter-group.js";
import { lettersOf } from "./builders.js";

const MAX_ROUNDS = 100;

/** One process. A test changes its fields to say what the rest of the peer reports, and then calls `net.settle`. */
class Member {
  whenSplit = "stop";
  directory = 0;
  /** The ballot on the member's disk. */
  saved;
  arbiter;
  hasJoined = true;
  isUnanswered = false;
  takesWork = true;
  silentSeeds = [];
  untriedSeeds = 0;
  /** The addresses that a seed source no longer lists. */
  droppedSeeds = [];
  blocked = new Set();
  probing = new Set();
  /** The ends that the crash witness reports, by address. */
  crashes = new Map();
  /** A paused member receives nothing and does nothing, but is still listed as live. */
  isPaused = false;
  /** Whether this member holds the group under a release that publishes no ballots. */
  isOlderHolder = false;
  /** Whether the registry completes this member's confirmations. */
  isConfirming = true;

  /** The published ballot, and each change of it. */
  text;
  publications = [];
  confirmations = [];
  /** The proposal that waits for the arbiter. */
  asked;
  checkedLocally = new Set();
  hasForgottenSeeds = false;
  /** What this member knows of each other address: `status`, `generation`, `endedGeneration` and `text`. */
  known = new Map();

  constructor(net, address, fields) {
    Object.assign(this, { address, generation: 1 }, fields);
    this.group = new VoterGroup(contextOf(net, this), this.saved);
    this.side = this.group.side;
  }

  get ballot() {
    return this.group.ballot;
  }

  /** The addresses of the agreed list's signers, in alphabetical order. */
  get signers() {
    return [...lettersOf(this.ballot.list?.signers ?? [])].sort().join("");
  }

  get awaited() {
    return lettersOf(this.group.awaited);
  }

  /** What this member knows of the end of another member. */
  endOf({ ballot }) {
    return this.ballot.ends[ballot.voter.id];
  }

  /** As in a peer, the saved ballot stops a store only if a running member knows its origin. */
  apply(application = {}) {
    this.group.apply(application, this.directory, application.hasOwnFiles ? undefined : this.saved);
  }

  /** Receives a change of another member's ballot. Returns whether there was one. */
  receive(address, text) {
    const known = this.known.get(address);
    if (known.text === text) return false;
    known.text = text;
    this.group.onEntry(address, text);
    return true;
  }
}

function contextOf(net, member) {
  const { known } = member;
  return {
    whenSplit: member.whenSplit,
    arbiter: member.arbiter,
    blocked: member.blocked,
    membership: {
      address: member.address,
      generation: () => member.generation,
      statusOf: (address) => known.get(address)?.status ?? "unknown",
      generationOf: (address) => known.get(address)?.generation ?? 0,
      endedGenerationOf: (address) => known.get(address)?.endedGeneration ?? 0,
      wallMs: (now) => now,
    },
    seeds: {
      silent: () => member.silentSeeds,
      liveCount: () => 1,
      untriedCount: () => member.untriedSeeds,
      hasDropped: (address) => member.droppedSeeds.includes(address),
    },
    crashes: {
      endOf: ({ address, generation }) =>
        generation === known.get(address)?.generation ? member.crashes.get(address) : undefined,
      isProbing: (address) => member.probing.has(address),
      checkLocal: ({ address }) => member.checkedLocally.add(address),
    },
    olderHolders: () =>
      [...known.keys()].filter(
        (address) => known.get(address).status === "live" && net.members[address]?.isOlderHolder,
      ),
    uniqueId: () => net.nextId++,
    hasJoined: () => member.hasJoined,
    onSeedsForgotten: () => Object.assign(member, { hasForgottenSeeds: true }),
    memberCount: () => 1 + [...known.values()].filter(({ status }) => status === "live").length,
    takesWork: (address) => net.members[address].takesWork,
    isUnanswered: () => member.isUnanswered,
    hasWorkingGroup: () => false,
    confirm: (onDone) => member.confirmations.push(onDone),
    ask: (proposal) => Object.assign(member, { asked: proposal }),
    publish: (text) => {
      member.text = text;
      member.publications.push(text);
    },
  };
}

export class VoterNet {
  now = 1_000;
  nextId = 1;
  /** The running members, by address. */
  members = {};
  /** The list that the arbiter has stored. */
  stored;
  #sides = [];

  /** Starts a member that does not apply. */
  start(address, fields = {}) {
    this.members[address] = new Member(this, address, fields);
    return this.members[address];
  }

  /** Starts members that apply for a vote, and settles. */
  join(addresses, fields = {}, application = {}) {
    const members = [...addresses].map((address) => this.start(address, fields));
    for (const member of members) member.apply(application);
    this.settle();
    return members;
  }

  /** Ends a process. The others declare it failed, and their crash witnesses report `end`. */
  crash(address, end?) {
    delete this.members[address];
    for (const member of Object.values(this.members)) member.crashes.set(address, end);
    this.settle();
  }

  /** Members on different sides declare each other failed. Without arguments, heals the network. */
  split(...sides) {
    this.#sides = sides;
    this.settle();
  }

  /** The arbiter answers a member: with a later list if it has one, and otherwise by storing the member's proposal. */
  decide(member) {
    const hasLater = this.stored !== undefined && mayReplace(this.stored, member.ballot.list);
    if (!hasLater) this.stored = member.asked;
    member.asked = undefined;
    member.group.onStored(this.stored);
    this.settle();
  }

  /** Has each member review the group, and then delivers ballots until none changes. */
  settle() {
    this.#run(new Set(this.#active));
  }

  /** Lets time pass. A member reviews the group only at its own deadlines, and when a ballot arrives. */
  skip(durationMs) {
    const endMs = this.now + durationMs;
    while (this.now < endMs) {
      const deadlines = this.#active.map(({ group }) => group.nextAtMs);
      if (Math.min(...deadlines) <= this.now) throw new Error("a deadline is not in the future");
      this.now = Math.min(endMs, ...deadlines);
      this.#run(new Set(this.#active.filter(({ group }) => group.nextAtMs <= this.now)));
    }
  }

  /** Lets a long time pass cheaply: the members review the group only at its end. */
  jump(durationMs) {
    this.now += durationMs;
    this.settle();
  }

  get #active() {
    return Object.values(this.members).filter(({ isPaused }) => !isPaused);
  }

  #run(due) {
    for (let round = 0; round < MAX_ROUNDS; round += 1) {
      for (const member of this.#active) if (this.#deliver(member)) due.add(member);
      if (due.size === 0) return;
      for (const { group } of due) group.review(this.now);
      due.clear();
    }
    throw new Error("the ballots keep changing");
  }

  /** Updates the member's view of the others. Returns whether it has received anything. */
  #deliver(member) {
    let hasNews = false;
    for (const address of new Set([...member.known.keys(), ...Object.keys(this.members)])) {
      if (address === member.address) continue;
      const isCut = this.#sides.some(
        (side) => side.includes(address) !== side.includes(member.address),
      );
      const other = isCut ? undefined : this.members[address];
      const known = member.known.getOrInsert(address, { generation: 0 });
      known.status = other === undefined ? "failed" : "live";
      if (other?.generation > known.generation)
        Object.assign(known, { generation: other.generation, endedGeneration: known.generation });
      if (member.receive(address, other?.text)) hasNews = true;
    }
    const confirmations = member.isConfirming ? member.confirmations.splice(0) : [];
    for (const onDone of confirmations) onDone();
    return hasNews || confirmations.length > 0;
  }
}
