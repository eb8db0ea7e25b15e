// Which members a leaving peer notifies. All other members are scripted.

import { HEARD_MS, LINKED_MS, SECOND_MS } from "./support/durations.js";
import { forged, GENERATION } from "./support/forger.js";
import { alone, nth } from "./support/scene.js";

alone("a leaving peer tells every member that it has a link to", ({ stage, subject, forger }) => {
  const links = forger.members(subject, 24);
  stage.pass(3 * SECOND_MS);
  stage.sim.leave(subject);
  stage.pass(HEARD_MS);
  const hears = (link: (typeof links)[0]) =>
    link.heardOf(subject.address).some(({ status }) => status === "left");
  stage.check("every linked member is told of the leave", links.every(hears));
});

alone(
  "a leaving peer tells the last member even without a link to it",
  ({ stage, subject, forger }) => {
    const leaver = nth(forger.members(subject, 1), 0);
    stage.pass(6 * SECOND_MS);
    leaver.answers = false;
    // A member that has just started gets a second to open its own links.
    const { address } = forger.peer;
    const generation = GENERATION + 6 * SECOND_MS;
    const stays = forger.links(subject, address, { generation });
    stays.tells([forged(address, { generation })], { first: true });
    stage.pass(HEARD_MS);
    stays.sends({ type: "goodbye", reason: "no longer needed" });
    stage.pass(HEARD_MS);
    const before = forger.accepted.length;
    stage.sim.leave(subject);
    stage.pass(1);
    leaver.tells([forged(leaver.address, { status: "left" })], { first: true });
    stage.pass(LINKED_MS);
    const late = forger.accepted.slice(before);
    const statusesOf = (of: string) =>
      late.flatMap((link) => link.heardOf(of).map(({ status }) => status));
    stage.check(
      "the last member is told of this leave",
      statusesOf(subject.address).includes("left"),
    );
    stage.check(
      "the last member is told of the other leave",
      statusesOf(leaver.address).includes("left"),
    );
  },
);
