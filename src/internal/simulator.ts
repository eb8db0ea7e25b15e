// The parts of the simulator that the agent (src/agent) uses. This is not a public API, and may change in any release.

export { PLANNED_KINDS, type PlannedKind } from "../verification/faults/fault-plan.js";
export { type RandomRunResult, tryRandom } from "../verification/random-run.js";
export { replayCommand, shrink } from "../verification/shrink.js";
export { storyOf } from "../verification/story.js";
