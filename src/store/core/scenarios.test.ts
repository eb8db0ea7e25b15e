// Plays the store's protocol frame by frame. Each scenario starts with a counter at 1, of which `holder` and `backup`
// have copies. `spare` can keep a copy but has none, and `client` only makes calls. The members keep these names when
// their roles change.

import {
  clientWaits,
  copiesAre,
  increment,
  scenario,
} from "../../../test/support/store/scenario.js";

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
  // The holder finds the call's stored result, and does not increment again. It only replicates the write once more, to
  // make sure that the backup has it.
  "holder -> backup: writes",
  "backup -> holder: ack",
  "holder -> client: answers",
]);

scenario("a replaced backup", [
  ({ backup }) => backup.setWeight(0),
  // The `adopt` frame puts the spare's copy under this holder's control. The `summary` reply describes that copy, which
  // is empty here.
  "holder -> spare: adopt",
  "spare -> holder: summary",
  // While the new copy is sent, the old backup stays, and a write goes to both.
  increment,
  "client -> holder: calls",
  "holder -> backup: writes",
  "backup -> holder: ack",
  copiesAre({ holder: 1, backup: 2 }),
  // The first resync frame carries the records, and the last one carries the stored write results.
  "holder -> spare: resync",
  "holder -> spare: resync",
  "holder -> spare: writes",
  "spare -> holder: ack",
  "spare -> holder: ack",
  "spare -> holder: ack",
  "holder -> backup: release",
  // The answer is held briefly, so that it can be batched with other answers.
  ({ net }) => net.skip(5),
  "holder -> client: answers",
  copiesAre({ holder: 2, backup: undefined, spare: 2 }),
]);

scenario("a hand-over", [
  ({ net, backup }) => net.moveTo(backup),
  // The new holder serves only after it has merged every listed copy.
  increment,
  "client -> backup: calls",
  "backup -> holder: adopt",
  clientWaits,
  "holder -> backup: summary",
  // The digests are equal, so the former holder becomes the backup without a transfer.
  "backup -> holder: same",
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
    // The holder crashes before it answers. The shard opens at the spare, where the client retries its call.
    ({ net, holder }) => net.crash(holder),
    "client -> spare: calls",
    "spare -> backup: adopt",
    "backup -> spare: summary",
    // The copies differ, so the new holder fetches the backup's copy.
    "spare -> backup: pull",
    "backup -> spare: page",
    clientWaits,
    "backup -> spare: page",
    "spare -> backup: ack",
    "spare -> backup: ack",
    "spare -> backup: same",
    "backup -> spare: ack",
    // The call's stored result arrived with the copy, so the increment is not applied twice.
    "spare -> backup: writes",
    "backup -> spare: ack",
    "spare -> client: answers",
    copiesAre({ backup: 2, spare: 2 }),
  ],
  // The members that the test crashes after each step, to check the recovery. Only the spare is listed, because the
  // holder has already crashed and the backup has the last copy.
  ["spare"],
);
