// What gossip-agent uses of the simulator. It is no public API, and may change in any release.

export { PLANNED_KINDS, type PlannedKind } from "../simulator/faults/fault-plan.js";
export { type RandomRunResult, tryRandom } from "../simulator/random-run.js";
export { replayCommand, shrink } from "../simulator/shrink.js";
export { storyOf } from "../simulator/story.js";
