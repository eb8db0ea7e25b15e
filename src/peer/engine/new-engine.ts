// Chooses the engine. No other file of a peer imports from legacy/.

import type { MessagesBase, MessagesSide } from "../../mesh/messages-driver.js";
import { BridgedEngine } from "./bridged-engine.js";
import type { Engine } from "./engine.js";
import type { EngineSetup } from "./engine-setup.js";
import { LegacyEngine } from "./legacy-engine.js";

export function newEngine<Messages extends MessagesSide>(
  setup: EngineSetup,
  newMessages: (base: MessagesBase) => Messages,
): Engine<Messages> {
  const isLegacyOnly = setup.options.failureDetection === "immediate";
  return isLegacyOnly ? new LegacyEngine(setup) : new BridgedEngine(setup, newMessages);
}
