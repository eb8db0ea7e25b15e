// Explores every interleaving of the real voting core for a few members. Any member may read any other's ballot at any
// time, and propose to any set of members. That includes every split, one-way link and broken agreement.
//
// The search is finite because it limits the number of proposals and crashes in a history. Ballots are interned and each
// call of the core is memoised, so a state is a short list of numbers.

import {
  adopt,
  isQuorum,
  learn,
  mayReplace,
  newBallot,
  nextList,
  propose,
  sign,
  signedProposal,
  withEnd,
} from "../../../src/voters/core/agreement.js";
import { nameOf, standingOf, votersOf } from "../../../src/voters/core/voter-list.js";

const CRASHED = -1;
const NONE = -1;

/** Gives equal values one number. */
class Interned {
  values = [];
  readonly #numbers = new Map();

  numberOf(value) {
    const text = JSON.stringify(value, (key, field) => canonical(key, field));
    return this.#numbers.getOrInsertComputed(text, () => this.values.push(value) - 1);
  }
}

function canonical(key, field) {
  if (key === "ends") return Object.entries(field).sort();
  return key === "proposals" ? field.toSorted((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1)) : field;
}

function memoised(compute) {
  const results = new Map();
  return (...numbers) => results.getOrInsertComputed(numbers.join(), () => compute(...numbers));
}

const voterAt = (index) => ({ id: `${index}`, address: `${index}`, generation: 1, directory: 0 });
const indexesIn = (mask) => [0, 1, 2, 3].filter((index) => mask & (1 << index));

/**
 * Returns the number of states, and the steps to the first state in which members go on although they are no quorum of
 * the latest agreed list.
 *
 * `arbiters` has the arbiter that each member names, and so gives the number of members. The first `voters` of them are on
 * the first list, which names `listArbiter`. `evidence` is what makes a member count a crash.
 */
export function explore({ arbiters, voters, listArbiter = "", proposals, crashes, evidence }) {
  const [ballots, lists] = [new Interned(), new Interned()];
  const members = arbiters.map((_, index) => index);
  const masks = Array.from({ length: 2 ** members.length - 1 }, (_, index) => index + 1);
  const ballotsAt = (numbers) => numbers.map((number) => ballots.values[number]);
  const step = (change) =>
    memoised((own, ...rest) => ballots.numberOf(change(ballots.values[own], ...rest)));

  const hear = step((own, other) => sign(learn(own, ballotsAt([other]))));
  const adoptList = step((own, list) => adopt(own, lists.values[list]));
  const proposeList = step((own, list) => propose(own, lists.values[list]));
  const countCrash = step((own, index) => withEnd(own, `${index}`, "witnessed"));
  const draft = memoised((own, keepsVote, ...signers) => {
    const policy = { newOrigin: () => 1, keepsVote: () => keepsVote, keepsAbsent: () => false };
    const list = nextList(ballots.values[own], ballotsAt(signers), policy);
    return list ? lists.numberOf(list) : NONE;
  });
  /** A signature stays visible to the proposer even if its signer has moved on, because a ballot may be stale. */
  const concluded = memoised((own, ...signatures) => {
    const others = signatures.map((signature) => ({
      voter: voterAt(signature % 4),
      signed: lists.values[Math.floor(signature / 4)],
    }));
    const list = signedProposal(ballots.values[own], others);
    return list ? lists.numberOf(list) : NONE;
  });
  const signedBy = memoised((own) => {
    const { signed, proposals } = ballots.values[own];
    const list = proposals.find(
      (each) => each.number === signed.number && each.proposer === signed.proposer,
    );
    return list ? lists.numberOf(list) : NONE;
  });
  const goesOn = memoised((own, ...others) => {
    const side = ballotsAt([own, ...others]);
    return isQuorum(learn(side[0], side), new Set(side.map(({ voter }) => voter.id)));
  });
  const isLatestQuorum = memoised((latest, mask, crashed) => {
    const ends = Object.fromEntries(indexesIn(crashed).map((index) => [index, "witnessed"]));
    return (
      standingOf(
        { ...lists.values[latest], via: "" },
        new Set(indexesIn(mask).map(String)),
        ends,
      ) === "quorum"
    );
  });

  const maskOf = (state, isSuch) =>
    members.reduce((mask, index) => (isSuch(state.ballots[index]) ? mask | (1 << index) : mask), 0);
  const crashedIn = (state) => maskOf(state, (ballot) => ballot === CRASHED);
  const sidesIn = (state) => masks.filter((mask) => (mask & crashedIn(state)) === 0);
  const sideAt = (state, mask) => indexesIn(mask).map((index) => state.ballots[index]);

  function withBallot(state, index, ballot) {
    const list = signedBy(ballot);
    const signatures = new Set(state.signatures);
    if (list !== NONE) signatures.add(4 * list + index);
    const changed = state.ballots.with(index, ballot);
    return { ...state, ballots: changed, signatures: [...signatures].sort((a, b) => a - b) };
  }

  function withAgreed(state, list) {
    const isLater = lists.values[list].number > lists.values[state.latest].number;
    return isLater ? { ...state, latest: list } : state;
  }

  function* proposalsBy(state, index) {
    const own = state.ballots[index];
    const sides = sidesIn(state).filter((mask) => mask & (1 << index));
    const { list, ends } = ballots.values[own];
    const counted = (list ? votersOf(list) : []).filter(({ id }) => !ends[id]);
    // Members without a vote begin a list only after they have met, and only all together: see `Founding`.
    const mayPropose = (mask) =>
      counted.some(({ id }) => mask & (1 << id)) || (list && mask === sides.at(-1));
    for (const mask of sides.filter(mayPropose))
      for (const keepsVote of [1, 0]) {
        const next = draft(own, keepsVote, ...sideAt(state, mask));
        if (next === NONE) continue;
        const proposed = withBallot(state, index, proposeList(own, next));
        yield [
          `${index} proposes to ${indexesIn(mask)}`,
          { ...proposed, proposals: state.proposals + 1 },
        ];
      }
  }

  /** The arbiter's write arrives at any later time, and its answer may be lost. */
  function* conclusionsBy(state, index) {
    const own = state.ballots[index];
    const { stored } = state;
    const isBehind = stored !== NONE && mayReplace(lists.values[stored], ballots.values[own].list);
    if (isBehind) {
      const adopted = withBallot(state, index, adoptList(own, stored));
      yield [`${index} reads the arbiter`, withAgreed(adopted, stored)];
    }
    const list = concluded(own, ...state.signatures);
    if (list === NONE) return;
    if (lists.values[list].via === "") {
      const adopted = withBallot(state, index, adoptList(own, list));
      return yield [`${index} adopts its list`, withAgreed(adopted, list)];
    }
    const writes = [...new Set([...state.writes, list])].sort((a, b) => a - b);
    if (!isBehind) yield [`${index} writes to the arbiter`, { ...state, writes }];
  }

  function* crashesOf(state, index) {
    const crashed = { ...state, ballots: state.ballots.with(index, CRASHED) };
    yield [`${index} vanishes`, crashed];
    for (const witness of members) {
      let own = state.ballots[witness];
      if (witness === index || own === CRASHED) continue;
      if (evidence !== "any witness") own = hear(own, state.ballots[index]);
      const rest = evidence === "a closed port" ? state : crashed;
      yield [`${witness} sees ${index} crash`, withBallot(rest, witness, countCrash(own, index))];
    }
  }

  function* stepsFrom(state) {
    const live = members.filter((index) => state.ballots[index] !== CRASHED);
    for (const index of live) {
      for (const other of live) {
        const ballot = hear(state.ballots[index], state.ballots[other]);
        if (ballot !== state.ballots[index])
          yield [`${index} hears ${other}`, withBallot(state, index, ballot)];
      }
      yield* conclusionsBy(state, index);
      if (state.proposals < proposals) yield* proposalsBy(state, index);
      if (members.length - live.length < crashes) yield* crashesOf(state, index);
    }
    // All writes in flight compare with the same revision, so only one succeeds.
    for (const list of state.writes)
      yield ["the arbiter stores a list", { ...state, stored: list, writes: [] }];
  }

  /** A member that is wrongly taken for crashed still runs, so the latest list counts it. */
  function forkIn(state) {
    const mask = sidesIn(state).find(
      (each) =>
        goesOn(...sideAt(state, each)) && !isLatestQuorum(state.latest, each, crashedIn(state)),
    );
    return mask && `${indexesIn(mask)} go on`;
  }

  const signers = members.slice(0, voters).map(voterAt);
  const list = {
    origin: 1,
    number: 1,
    proposer: "0",
    signers,
    silent: [],
    absent: [],
    arbiter: listArbiter,
    via: "",
  };
  const first = {
    ballots: members.map((index) =>
      ballots.numberOf({
        ...newBallot(voterAt(index)),
        applies: true,
        arbiter: arbiters[index],
        list: index < voters ? list : undefined,
      }),
    ),
    latest: lists.numberOf(list),
    stored: NONE,
    writes: [],
    signatures: [],
    proposals: 0,
  };
  const keyOf = (state) => Object.values(state).join(" ");
  const seen = new Set([keyOf(first)]);

  function search(state) {
    const fork = forkIn(state);
    if (fork) return [fork];
    for (const [name, next] of stepsFrom(state)) {
      const { size } = seen;
      const rest = seen.add(keyOf(next)).size > size && search(next);
      if (rest) return [name, ...rest];
    }
  }

  const fork = search(first);
  return { fork, stateCount: seen.size };
}
