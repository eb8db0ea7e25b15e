// A peer's options from the environment.

import type { PeerOptions } from "../options/options.js";
import { givenVariable, optionsOfSettings, PEER_SETTINGS } from "./peer-settings.js";
import { parseSetting, type Setting, variableOf } from "./setting-types.js";
import { metadataHints } from "./typed-text.js";

/** Slips that would leave a peer unencrypted or alone. */
const SINGULARS = { GOSSIP_KEY: "keys", GOSSIP_KEY_FILE: "keysFile", GOSSIP_SEED: "seeds" };

/**
 * Reads the options of {@link Peer.start} from the `GOSSIP_` variables that `gossip agent` reads, such as
 * `GOSSIP_LISTEN`, `GOSSIP_SEEDS` and `GOSSIP_KEYS`. It ignores those that concern only the agent. A probable
 * slip causes a process warning.
 *
 * ```ts
 * const peer = await Peer.start({ ...optionsFromEnv(), logger });
 * ```
 *
 * @throws {@link GossipError} INVALID_OPTION, naming the variable.
 */
export function optionsFromEnv(
  variables: Readonly<Record<string, string | undefined>> = process.env,
): PeerOptions {
  const settings: Record<string, unknown> = {};
  for (const [key, setting] of Object.entries<Setting<unknown>>(PEER_SETTINGS)) {
    const given = givenVariable(key, variables);
    if (given !== undefined) settings[key] = parseSetting(key, setting, given.text, given.name);
  }
  const hints = metadataHints((settings["metadata"] ?? {}) as Record<string, string>);
  for (const hint of hints) process.emitWarning(`GOSSIP_METADATA: ${hint}`, "GossipWarning");
  for (const [name, key] of Object.entries(SINGULARS)) {
    if (!variables[name] || key in settings) continue;
    process.emitWarning(`${name} is no setting: is it ${variableOf(key)}?`, "GossipWarning");
  }
  return optionsOfSettings(settings);
}
