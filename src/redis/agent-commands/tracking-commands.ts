// CLIENT TRACKING, with which a client keeps a cache of its own.

import type { Client } from "../clients/client.js";
import type { Words } from "../clients/shared-services.js";
import { Tracking } from "../clients/tracking.js";
import { olderAgentRefusal } from "../core/new-commands.js";
import { indexOf } from "../core/numbers.js";
import { detached } from "../core/packing.js";
import { fail, failSyntax, mapReply, OK, Refusal, type Reply } from "../core/replies.js";
import { type AgentCommands, inTurn, outOfTurn } from "./agent-command.js";

/** Each changed key is compared with each prefix. */
const PREFIXES = { count: 1_024, bytes: 4_096 };
const REENABLE =
  "before disabling tracking for this client, and then re-enabling it with a different mode.";

interface Options {
  readonly flags: Set<string>;
  readonly prefixes: string[];
  redirectId: number;
}

function optionsIn({ services }: Client, [...words]: Words): Options {
  const options: Options = { flags: new Set(), prefixes: [], redirectId: 0 };
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    const option = word.toLowerCase();
    if (/^(bcast|optin|optout|noloop)$/.test(option)) options.flags.add(option);
    else if (option === "prefix") options.prefixes.push(words.shift() ?? failSyntax());
    else if (option !== "redirect" || words.length === 0) failSyntax();
    else {
      if (options.redirectId !== 0) fail("A client can only redirect to a single other client");
      options.redirectId = indexOf(words.shift() as string);
      if (!services.clients.has(options.redirectId))
        fail("The client ID you want redirect to does not exist");
    }
  }
  return options;
}

function checkModes({ flags, prefixes }: Options, old: Tracking | undefined): void {
  const [isBroadcast, isIn, isOut] = ["bcast", "optin", "optout"].map((flag) => flags.has(flag));
  if (!isBroadcast && prefixes.length > 0) fail("PREFIX option requires BCAST mode to be enabled");
  if (old !== undefined && old.prefixes.length > 0 !== isBroadcast)
    fail(`You can't switch BCAST mode on/off ${REENABLE}`);
  if (isBroadcast && (isIn || isOut)) fail("OPTIN and OPTOUT are not compatible with BCAST");
  if (isIn && isOut) fail("You can't specify both OPTIN mode and OPTOUT mode");
  if ((isIn && old?.mode === "optout") || (isOut && old?.mode === "optin"))
    fail(`You can't switch OPTIN/OPTOUT mode ${REENABLE}`);
}

function checkPrefixes(given: readonly string[], old: readonly string[]): void {
  if (
    given.length + old.length > PREFIXES.count ||
    given.some(({ length }) => length > PREFIXES.bytes)
  )
    throw new Refusal("over 1,024 tracked prefixes, or one of over 4 KiB", "use shorter prefixes");
  for (const [index, prefix] of given.entries()) {
    const check = (others: readonly string[], kind: string): void => {
      const other = others.find((each) => each.startsWith(prefix) || prefix.startsWith(each));
      if (other === undefined) return;
      fail(
        `Prefix '${prefix}' overlaps with ${kind} prefix '${other}'. Prefixes for a single client must not overlap.`,
      );
    };
    check(old, "an existing");
    check(given.slice(index + 1), "another provided");
  }
}

async function track(client: Client, [state = "", ...words]: Words): Promise<Reply> {
  const { trackers, settings, clients } = client.services;
  const options = optionsIn(client, words);
  if (/^off$/i.test(state)) {
    client.stopTracking();
    return OK;
  }
  if (!/^on$/i.test(state)) failSyntax();
  const { flags, prefixes, redirectId } = options;
  const tracking = client.tracking ?? new Tracking(client);
  checkModes(options, client.tracking);
  checkPrefixes(prefixes, tracking.prefixes);
  if (settings.hasOlderHolder) throw olderAgentRefusal("CLIENT TRACKING");
  await trackers.start();
  if (!clients.has(client.id)) return OK;
  const added = flags.has("bcast") && prefixes.length === 0 ? [""] : prefixes.map(detached);
  tracking.prefixes = [...new Set([...tracking.prefixes, ...added])].sort();
  tracking.mode = (["optin", "optout"] as const).find((mode) => flags.has(mode));
  tracking.skipsOwn = flags.has("noloop");
  tracking.redirectId = redirectId;
  tracking.isRedirectBroken = false;
  client.tracking = tracking;
  trackers.add(tracking);
  return OK;
}

function caching({ tracking }: Client, [choice = ""]: Words): Reply {
  if (tracking === undefined)
    fail(
      "CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT mode enabled",
    );
  if (!/^(yes|no)$/i.test(choice)) failSyntax();
  const mode = /^yes$/i.test(choice) ? "optin" : "optout";
  if (tracking.mode !== mode)
    fail(
      `CLIENT CACHING ${choice.toUpperCase()} is only valid when tracking is enabled in ${mode.toUpperCase()} mode.`,
    );
  tracking.isReversed = true;
  return OK;
}

function flagsOf({ prefixes, mode, isReversed, skipsOwn, isRedirectBroken }: Tracking): string[] {
  const flags = [
    "on",
    prefixes.length > 0 && "bcast",
    mode,
    mode && isReversed && (mode === "optin" ? "caching-yes" : "caching-no"),
    skipsOwn && "noloop",
    isRedirectBroken && "broken_redirect",
  ];
  return flags.filter((flag) => typeof flag === "string");
}

export const TRACKING_COMMANDS: AgentCommands = {
  "client|tracking": inTurn(track),
  "client|caching": outOfTurn(caching),
  "client|getredir": outOfTurn(({ tracking }) => tracking?.redirectId ?? -1),
  "client|trackinginfo": outOfTurn(({ tracking }) =>
    mapReply({
      flags: { type: "set", items: tracking === undefined ? ["off"] : flagsOf(tracking) },
      redirect: tracking?.redirectId ?? -1,
      prefixes: tracking?.prefixes ?? [],
    }),
  ),
};
