// Builds the values of the voting core. Each member is one letter, which is both its id and its address.

import { newBallot } from "../../../src/voters/core/agreement.js";

export function voter(id, fields = {}) {
  return { id, address: id, generation: 1, directory: 0, ...fields };
}

/** Takes a string of letters, or an array of letters and voters. */
export function voters(members) {
  return [...members].map((each) => (typeof each === "string" ? voter(each) : each));
}

/** A list that its first signer has proposed. */
export function list(signers, { silent = "", absent = "", ...fields } = {}) {
  const members = { signers: voters(signers), silent: voters(silent), absent: voters(absent) };
  const proposer = members.signers[0].id;
  return { origin: 1, number: 1, proposer, ...members, arbiter: "", via: "", ...fields };
}

/** The ballot of a member that applies for a vote. */
export function ballot(id, fields = {}) {
  return { ...newBallot(voter(id)), applies: true, ...fields };
}

export function signatureOf({ number, proposer }) {
  return { number, proposer };
}

export function lettersOf(members) {
  return members.map(({ address }) => address).join("");
}
