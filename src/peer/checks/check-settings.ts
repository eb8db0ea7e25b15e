// Decides which peers check their set-up, and which checks they ignore.

import { itemsOf } from "../../base/input/typed-text.js";
import { CHECK_NAMES } from "./check-table.js";

type Variables = Readonly<Record<string, string | undefined>>;

export interface CheckSettings {
  /** Whether the peer's options come from `optionsFromEnv` in production, or from `gossip run`. */
  readonly isEnabled: boolean;
  /** Whether the peer only reports its failed checks when it is asked, and does not warn of them. */
  readonly isQuiet?: boolean;
  /** Whether the peer needs seeds or a data directory. */
  readonly isProduction?: boolean;
  /** Whether the process opens a store as it starts. */
  readonly hasStore?: boolean;
  readonly ignored: readonly string[];
}

/**
 * The settings for each listen address that `optionsFromEnv` has returned. They are recorded here instead of as a marker
 * on the options object, because applications copy and compare that object.
 */
const settingsByAddress = new Map<string, CheckSettings>();

/** Sets the checks for the peers that will listen on `address`. */
export function setChecks(
  address: string,
  variables: Variables,
  settings: Omit<CheckSettings, "ignored">,
): void {
  const ignored = ignoredIn(variables);
  settingsByAddress.set(address, { ...settings, ignored });
  for (const name of ignored.filter((each) => !CHECK_NAMES.includes(each))) {
    const message = `GOSSIP_IGNORE_CHECKS: "${name}" is none of ${CHECK_NAMES.join(", ")}`;
    process.emitWarning(message, "GossipWarning");
  }
}

export function checkSettingsOf(address: string): CheckSettings {
  const { ignored = [], ...settings } = settingsByAddress.get(address) ?? { isEnabled: false };
  return { ...settings, ignored: [...ignored, ...ignoredIn(process.env)] };
}

function ignoredIn(variables: Variables): string[] {
  return itemsOf(variables["GOSSIP_IGNORE_CHECKS"] ?? "");
}
