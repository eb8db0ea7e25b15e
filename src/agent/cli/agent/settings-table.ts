// The settings of an agent as `gossip agent --check` shows them: each value, and where it came from.

import {
  isUnspecified,
  resolveOptions,
  shownArbiter,
  shownPath,
  shownUrl,
} from "gossip/internal/peer.js";
import { plainTable } from "../output/table.js";
import {
  type AgentSettings,
  type FullSettings,
  peerOptionsOf,
  SETTING_KEYS,
  settingOf,
} from "./agent-settings.js";
import type { GivenSettings } from "./settings-precedence.js";

/** Formats the settings as a human-readable table. */
export function settingsTable({ settings, origins }: GivenSettings): string {
  const effective = effectiveSettings(settings);
  const rows = SETTING_KEYS.map((key) => {
    const value = effective[key];
    const shown = value === undefined ? "" : settingOf(key).show(value);
    return [key, shown === "" ? "-" : shown, origins.get(key) ?? "default"];
  });
  return plainTable(["SETTING", "VALUE", "FROM"], rows);
}

/** Formats the settings as JSON, with durations in milliseconds. */
export function settingsJson({ settings, origins }: GivenSettings): string {
  const effective = effectiveSettings(settings);
  const entries = SETTING_KEYS.map((key) => {
    const entry = { value: effective[key] ?? null, from: origins.get(key) ?? "default" };
    return [key, entry];
  });
  return JSON.stringify(Object.fromEntries(entries), undefined, 2);
}

/** Fills in the peer's defaults, and hides secrets. */
function effectiveSettings(settings: FullSettings): AgentSettings {
  const { timing, cluster, probeTimeoutMs, failureDetection } = resolveOptions(
    peerOptionsOf(settings),
  );
  const { tlsCa, tlsCert, tlsKey, adminTokenFile, checkHttp, keys, keysFile, listen } = settings;
  const { redisPasswordFile, arbiter } = settings;
  return {
    ...settings,
    ...(keys && { keys: keys.map(() => "[hidden]") }),
    ...(keysFile && { keysFile: shownPath(keysFile) }),
    ...(tlsCa && { tlsCa: shownPath(tlsCa) }),
    ...(tlsCert && { tlsCert: shownPath(tlsCert) }),
    ...(tlsKey && { tlsKey: shownPath(tlsKey) }),
    ...(adminTokenFile && { adminTokenFile: shownPath(adminTokenFile) }),
    ...(redisPasswordFile && { redisPasswordFile: shownPath(redisPasswordFile) }),
    ...(arbiter && { arbiter: shownArbiter(arbiter) }),
    ...(checkHttp && { checkHttp: shownUrl(checkHttp) }),
    advertise: settings.advertise ?? (isUnspecified(listen) ? undefined : listen),
    cluster,
    profile: settings.profile ?? "lan",
    pingPeriod: timing.pingPeriodMs,
    probeTimeout: probeTimeoutMs,
    failureDetection,
    exchangeTimeout: timing.exchangeTimeoutMs,
    pingTimeout: timing.pingTimeoutMs,
    deadRetention: timing.deadRetentionMs,
    leaveTimeout: timing.leaveTimeoutMs,
  };
}
