// Chooses the engine.

import { BridgedEngine } from "./bridged-engine.js";
import type { Engine } from "./engine.js";
import type { EngineSetup, NewMesh } from "./engine-setup.js";
import { LegacyEngine } from "./legacy-engine.js";

export function newEngine(setup: EngineSetup, newMesh: NewMesh): Engine {
  const isLegacyOnly = setup.options.failureDetection === "immediate";
  return isLegacyOnly ? new LegacyEngine(setup) : new BridgedEngine(setup, newMesh);
}
