// Steps through the renewal of leases after a quiet period, frame by frame. The members are those of
// `../scenarios.test.ts`, and `client` has the key `k` in its near cache.

import { expect } from "vitest";
import { increment, scenario } from "../../../../test/support/store/scenario.js";
import { hashOf } from "../model/store-frames.js";

function cacheKeyAndIdle({ net, client, spare }) {
  spare.run("set", "k", { value: "old" });
  client.run("get", "k");
  client.run("get", "k");
  net.skip(1_000);
}

function overwriteKey({ spare }) {
  spare.run("set", "k", { value: "new" });
}

function cacheAnswers(value) {
  return ({ net, client }) => {
    const read = { name: "get", key: "k", hash: hashOf("k"), shard: 0 };
    expect(client.core.cache.read(read, net.now)?.value.slice(1)).toBe(value);
  };
}

function requireOwnLease({ holder }) {
  Object.defineProperty(holder.directory, "isReplaceable", { value: true });
}

const END_OF_INCREMENT = [
  "client -> holder: calls",
  "holder -> backup: writes",
  "backup -> holder: ack",
  "holder -> client: answers",
];

scenario("the first call after a pause prefetches a lease", [
  cacheKeyAndIdle,
  increment,
  "client -> holder: renew",
  cacheAnswers(undefined),
  "holder -> client: lease",
  cacheAnswers("old"),
  ...END_OF_INCREMENT,
]);

scenario("a prefetched lease does not cover a key that was written during the pause", [
  cacheKeyAndIdle,
  overwriteKey,
  increment,
  "client -> holder: renew",
  cacheAnswers(undefined),
  "holder -> client: revoke",
  "holder -> client: lease",
  cacheAnswers(undefined),
  ...END_OF_INCREMENT,
]);

const REFUSAL = [
  cacheKeyAndIdle,
  requireOwnLease,
  cacheAnswers(undefined),
  "client -> holder: renew",
  // The holder refuses, and asks the other holders for a lease of its own.
  "holder -> client: lease",
  cacheAnswers(undefined),
  "holder -> backup: renew",
  "holder -> spare: renew",
];
const OWN_LEASE = ["backup -> holder: lease", "spare -> holder: lease"];

scenario("a refused renewal is granted once the holder has its own lease", [
  ...REFUSAL,
  ({ net }) => net.skip(30),
  ...OWN_LEASE,
  "holder -> client: lease",
  cacheAnswers("old"),
  // The lease runs from the request, and not from the second answer.
  ({ net }) => net.skip(220),
  cacheAnswers(undefined),
  ({ net }) => net.settle(),
]);

scenario(
  "a refused renewal is refused again if the holder has stalled meanwhile",
  [
    ...REFUSAL,
    ({ holder }) => Object.assign(holder, { isPaused: true }),
    ...OWN_LEASE,
    "holder -> client: lease",
    cacheAnswers(undefined),
    ({ holder }) => Object.assign(holder, { isPaused: false }),
  ],
  ["holder"],
);

scenario("a key that is written between the two answers to a renewal is revoked first", [
  ...REFUSAL,
  ({ holder }) => holder.call("set", "k", { value: "new" }),
  "holder -> backup: writes",
  ...OWN_LEASE,
  "backup -> holder: ack",
  "holder -> client: revoke",
  "holder -> client: lease",
  cacheAnswers(undefined),
]);
