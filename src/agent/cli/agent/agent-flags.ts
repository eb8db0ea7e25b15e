// The flags that `gossip agent` and `gossip run` share: the settings, `--config`, `--check` and `--json`.

import type { Command } from "commander";
import { metadataHints } from "gossip/internal/peer.js";
import type { ConfigSource } from "./agent-reload.js";
import type { AgentSettings } from "./agent-settings.js";
import {
  addSettingFlags,
  type FlagTexts,
  type GivenSettings,
  gatherSettings,
  refuseMistypedVariables,
} from "./settings-precedence.js";

export interface AgentFlags {
  readonly config?: string;
  readonly check?: true;
  readonly json?: true;
}

/** `defaults` are shown in the help, in place of the agent's. */
export function addAgentFlags(command: Command, defaults?: AgentSettings): Command {
  return addSettingFlags(command, defaults)
    .option("--config <file>", "a file of settings, YAML or JSON (env: GOSSIP_CONFIG)")
    .option(
      "--check",
      "print each setting with its source, check the files that they name, and exit",
    )
    .option("--json", "print JSON with --check; otherwise log it");
}

/** Gathers the settings, and prints hints about probable mistakes. */
export async function readSettings(
  flags: AgentFlags,
  texts: FlagTexts,
): Promise<{ gathered: GivenSettings; config: ConfigSource | undefined }> {
  refuseMistypedVariables(process.env);
  const path = flags.config ?? process.env["GOSSIP_CONFIG"];
  const allTexts: FlagTexts =
    flags.json === true ? new Map([...texts, ["logFormat", ["json"]]]) : texts;
  const gather = (): Promise<GivenSettings> => gatherSettings(allTexts, process.env, path);
  const gathered = await gather();
  for (const hint of metadataHints(gathered.settings.metadata)) console.error(`gossip: ${hint}`);
  return { gathered, config: path === undefined ? undefined : { path, gather } };
}

/** Carries out `--check`. */
export async function showAndCheck(given: GivenSettings, flags: AgentFlags): Promise<void> {
  const { withKeptInfo } = await import("./kept-info.js");
  const { settingsJson, settingsTable } = await import("./settings-table.js");
  const shown = await withKeptInfo(given);
  console.log(flags.json === true ? settingsJson(shown) : settingsTable(shown));
  const { checkAgent } = await import("./settings-check.js");
  await checkAgent(given.settings);
}
