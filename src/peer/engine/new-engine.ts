// Creates the engine that the `failureDetection` option selects.

import type { Engine } from "./engine.js";
import type { EngineSetup, NewMesh } from "./engine-setup.js";
import { LegacyEngine } from "./legacy-engine.js";
import { NativeEngine } from "./native-engine.js";

export function newEngine(setup: EngineSetup, newMesh: NewMesh): Engine {
  const isLegacyOnly = setup.options.failureDetection === "immediate";
  return isLegacyOnly ? new LegacyEngine(setup) : new NativeEngine(setup, newMesh);
}
