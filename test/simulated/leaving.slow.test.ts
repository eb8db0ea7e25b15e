// Tests which members a leaving peer notifies. All members except the peer under test are scripted.

import { DELIVERY_MS, SECOND_MS } from "./support/durations.js";
import { alone } from "./support/scene.js";

alone(
  "a leaving peer announces its leave to every member that it has a link to",
  ({ stage, subject, forger }) => {
    const links = forger.members(subject, 24);
    stage.pass(3 * SECOND_MS);
    stage.sim.leave(subject);
    stage.pass(DELIVERY_MS);
    const hears = (link: (typeof links)[0]) =>
      link.heardOf(subject.address).some(({ status }) => status === "left");
    stage.check("every linked member is told of the leave", links.every(hears));
  },
);
