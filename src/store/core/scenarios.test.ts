// Steps through the store's protocol frame by frame. Each scenario starts with a counter whose value is 1, and has four
// members. `holder` and `backup` have copies of the counter. `spare` can keep a copy but has none, and `client` only
// makes calls. The members keep these names when their roles change.

import {
  clientWaits,
  copiesAre,
  increment,
  scenario,
} from "../../../test/support/store/scenario.js";

/** A holder cannot tell whether a client's first write was delayed. An empty frame shows that the client still waits. */
function checkOfClientBy(holder) {
  return [`${holder} -> client: writes`, `client -> ${holder}: ack`];
}

scenario("a write", [
  increment,
  "client -> holder: calls",
  // The backup receives the new value, and the call's result, which it stores to deduplicate retries.
  "holder -> backup: writes",
  copiesAre({ holder: 1, backup: 2 }),
  clientWaits,
  // The holder commits and answers only after the backup has acknowledged the value and the call's result.
  "backup -> holder: ack",
  "holder -> client: answers",
]);

scenario("a repeated call", [
  increment,
  "client -> holder: calls",
  "holder -> backup: writes",
  "backup -> holder: ack",
  // The answer is lost with its link, so the client sends the call again.
  ({ net, client }) => net.relink(client),
  "client -> holder: calls",
  ...checkOfClientBy("holder"),
  // The holder finds the call's stored result, and does not increment again. It only replicates the write once more, to
  // make sure that the backup has it.
  "holder -> backup: writes",
  "backup -> holder: ack",
  "holder -> client: answers",
]);

scenario("a replaced backup", [
  ({ backup }) => backup.setWeight(0),
  // With the `adopt` frame, the holder asks the spare member to keep a copy of the shard under the holder's control.
  // The `summary` reply describes the spare's current copy, which is empty here.
  "holder -> spare: adopt",
  "spare -> holder: summary",
  // While the new copy is sent, the old backup stays, and a write goes to both.
  increment,
  "client -> holder: calls",
  "holder -> backup: writes",
  "backup -> holder: ack",
  copiesAre({ holder: 1, backup: 2 }),
  // The holder copies the shard to the spare member in two `resync` frames. The first carries the records. The second
  // carries the results of recent writes, which are kept to deduplicate retries.
  "holder -> spare: resync",
  "holder -> spare: resync",
  "holder -> spare: writes",
  "spare -> holder: ack",
  "spare -> holder: ack",
  "spare -> holder: ack",
  "holder -> backup: release",
  "holder -> client: answers",
  copiesAre({ holder: 2, backup: undefined, spare: 2 }),
]);

scenario("a hand-over", [
  ({ net, backup }) => net.moveTo(backup),
  // The shard moves to the backup. The backup answers calls only after it has compared its copy with every other known
  // copy, and merged any differences.
  increment,
  "client -> backup: calls",
  "backup -> holder: adopt",
  clientWaits,
  "holder -> backup: summary",
  // The two copies have equal checksums, so the former holder becomes the backup without any data transfer.
  "backup -> holder: same",
  ...checkOfClientBy("backup"),
  "backup -> holder: writes",
  "holder -> backup: ack",
  "holder -> backup: ack",
  "backup -> client: answers",
]);

scenario(
  "a failover",
  [
    increment,
    "client -> holder: calls",
    "holder -> backup: writes",
    // The holder crashes before it answers. The spare member takes over the shard, and the client retries its call
    // there.
    ({ net, holder }) => net.crash(holder),
    "client -> spare: calls",
    "spare -> backup: adopt",
    "backup -> spare: summary",
    // The two members' copies differ, so the spare, which is the new holder, fetches the backup's copy.
    "spare -> backup: pull",
    "backup -> spare: page",
    clientWaits,
    "backup -> spare: page",
    "spare -> backup: ack",
    "spare -> backup: ack",
    "spare -> backup: same",
    "backup -> spare: ack",
    ...checkOfClientBy("spare"),
    // The copy included the saved result of the first attempt, so the retried increment is not applied twice.
    "spare -> backup: writes",
    "backup -> spare: ack",
    "spare -> client: answers",
    copiesAre({ backup: 2, spare: 2 }),
  ],
  // The test crashes each of these members after each step, to check the recovery. Only the spare may crash, because
  // the holder has already crashed and the backup has the last copy.
  ["spare"],
);
