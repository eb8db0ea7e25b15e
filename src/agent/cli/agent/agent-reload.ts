// Reloads a running agent on SIGHUP: rereads the config file, applies the settings that can change
// at once, and logs those that need a restart.

import { isDeepStrictEqual } from "node:util";
import { type Peer, parseAddress, thrownText } from "gossip/internal/peer.js";
import type { Logger as PinoLogger } from "pino";
import type { Admin } from "../../admin/admin.js";
import type { AgentCheck } from "./agent-check.js";
import { type FullSettings, SETTING_KEYS, type SettingKey } from "./agent-settings.js";
import { infoAfter } from "./own-info.js";
import type { GivenSettings } from "./settings-precedence.js";

/** A config file that can be read again. */
export interface ConfigSource {
  readonly path: string;
  /** Rereads and validates all settings. */
  readonly gather: () => Promise<GivenSettings>;
}

/** The settings of the service health check. They take effect without a restart. */
const CHECK_KEYS = [
  "checkCommand",
  "checkHttp",
  "checkGrpc",
  "checkInterval",
  "checkTimeout",
] as const;
const RELOADABLE: ReadonlySet<SettingKey> = new Set([
  "name",
  "metadata",
  "seeds",
  "logLevel",
  ...CHECK_KEYS,
]);

/** The parts of the agent that a reload changes. */
export interface AgentReloadSetup {
  readonly peer: Pick<
    Peer,
    "address" | "info" | "updateInfo" | "addSeed" | "reloadTls" | "reloadKeys"
  >;
  readonly admin: Pick<Admin, "reloadTls"> | undefined;
  readonly check: Pick<AgentCheck, "change">;
  readonly logger: PinoLogger;
  readonly settings: FullSettings;
  readonly config: ConfigSource | undefined;
}

/** Applies reloads to a running agent. */
export class AgentReload {
  readonly #setup: AgentReloadSetup;
  /**
   * The settings that are currently in effect. If a reload changes a setting that needs a restart, this object keeps
   * the old value.
   */
  settings: FullSettings;
  /** Settles when the last requested reload ends. */
  #last: Promise<void> = Promise.resolve();
  /** The queued reload, which has not started yet. */
  #next: Promise<void> | undefined;

  constructor(setup: AgentReloadSetup) {
    this.#setup = setup;
    this.settings = setup.settings;
  }

  /**
   * Rereads the config file, the keys and the certificates. Reloads run one at a time, and all requests made during a
   * reload are merged into one follow-up reload. A step that fails is logged and changes nothing. The promise never
   * rejects.
   */
  reload(): Promise<void> {
    this.#next ??= this.#last.then(async () => {
      this.#next = undefined;
      await this.#reload();
    });
    this.#last = this.#next;
    return this.#next;
  }

  async #reload(): Promise<void> {
    const { config, logger, peer } = this.#setup;
    const { address } = peer;
    const hasTls = this.settings.tlsCert !== undefined;
    const hasKeysFile = this.settings.keysFile !== undefined;
    if (config === undefined && !hasTls && !hasKeysFile) {
      const message =
        "there is nothing to reload: the agent was started without --config or --keys-file";
      logger.warn({ address }, message);
      return;
    }
    await Promise.all([
      hasTls && this.#reloadTls(),
      // Ignore a failure to reload the keys, because the peer logs it.
      hasKeysFile && peer.reloadKeys().catch(() => {}),
      config &&
        this.#guard("the reload failed, so nothing has changed", () => this.#reloadConfig(config)),
    ]);
  }

  /** Runs a reload step, and logs its failure instead of throwing, so that the agent keeps running. */
  async #guard(fault: string, reload: () => Promise<void>): Promise<void> {
    try {
      await reload();
    } catch (error) {
      const { logger, peer } = this.#setup;
      logger.error({ address: peer.address }, `${fault}: ${thrownText(error)}`);
    }
  }

  async #reloadConfig({ path, gather }: ConfigSource): Promise<void> {
    const { logger, peer } = this.#setup;
    const plan = planReload(this.settings, (await gather()).settings);
    this.#apply(this.settings, plan);
    this.settings = plan.settings;
    const what = plan.now.length === 0 ? "nothing changed" : `changed ${plan.now.join(", ")}`;
    const rest =
      plan.later.length === 0 ? "" : `; a restart is needed for ${plan.later.join(", ")}`;
    const fields = { address: peer.address, changed: plan.now, needRestart: plan.later };
    logger.info(fields, `reloaded ${path}: ${what}${rest}`);
  }

  async #reloadTls(): Promise<void> {
    const { peer, admin } = this.#setup;
    try {
      await peer.reloadTls();
      await admin?.reloadTls();
    } catch {
      // Ignore the error, because the peer and the admin service each log their own failure to reload TLS.
    }
  }

  #apply(before: FullSettings, { now, settings }: ReloadPlan): void {
    const { peer, check, logger } = this.#setup;
    if (now.includes("name") || now.includes("metadata")) {
      peer.updateInfo(infoAfter(peer.info, before, settings));
    }
    if (now.includes("logLevel")) logger.level = settings.logLevel;
    for (const seed of settings.seeds.filter((known) => !before.seeds.includes(known))) {
      // Ignore a failure to reach the seed, because the peer logs it and keeps retrying.
      peer.addSeed(seed).catch(() => {});
    }
    if (CHECK_KEYS.some((key) => now.includes(key))) {
      void this.#guard("the earlier check keeps running", () => check.change(settings));
    }
  }
}

interface ReloadPlan {
  /** `now` lists the changed settings that apply immediately, and `later` lists those that need a restart. */
  readonly now: readonly SettingKey[];
  readonly later: readonly SettingKey[];
  /** The settings in force after the reload; those that need a restart are unchanged. */
  readonly settings: FullSettings;
}

function planReload(before: FullSettings, wanted: FullSettings): ReloadPlan {
  const changed = SETTING_KEYS.filter((key) => !isDeepStrictEqual(before[key], wanted[key]));
  const removedSeeds = before.seeds.filter((seed) => !wanted.seeds.includes(seed));
  // A running peer accepts new seed addresses, but not new seed sources.
  const applied = wanted.seeds.filter((seed) => before.seeds.includes(seed) || parseAddress(seed));
  const hasNewSeeds = applied.some((seed) => !before.seeds.includes(seed));
  const isNow = (key: SettingKey): boolean => {
    return key === "seeds" ? hasNewSeeds : RELOADABLE.has(key);
  };
  const isLater = (key: SettingKey): boolean => {
    return key === "seeds"
      ? removedSeeds.length > 0 || applied.length < wanted.seeds.length
      : !RELOADABLE.has(key);
  };
  const reloaded = SETTING_KEYS.filter((key) => RELOADABLE.has(key));
  const taken = Object.fromEntries(reloaded.map((key) => [key, wanted[key]]));
  const seeds = [...new Set([...applied, ...removedSeeds])];
  return {
    now: changed.filter(isNow),
    later: changed.filter(isLater),
    settings: { ...before, ...taken, seeds },
  };
}
