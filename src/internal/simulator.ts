// What gossip-agent uses of the simulator. It is no public API, and may change in any release.

export { PLANNED_KINDS, type PlannedKind } from "../verification/faults/fault-plan.js";
export { type RandomRunResult, tryRandom } from "../verification/random-run.js";
export { replayCommand, shrink } from "../verification/shrink.js";
export { storyOf } from "../verification/story.js";
