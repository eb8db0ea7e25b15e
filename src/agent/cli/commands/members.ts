// `gossip members`: prints an agent's member list, and with `--watch` each later change.

import { styleText } from "node:util";
import { type Command, Option } from "commander";
import { printable } from "gossip/internal/peer.js";
import type { Member, WatchMembersResponse } from "../../gen/gossip/admin/v1/admin_pb.js";
import { MemberStatus } from "../../gen/gossip/admin/v1/admin_pb.js";
import {
  agentNowMs,
  ask,
  type ClientFlags,
  clientCommand,
  follow,
} from "../client/admin-client.js";
import { listAll } from "../client/member-list.js";
import { parseFilter } from "../common/arguments.js";
import { CommandFailed } from "../common/command-failed.js";
import { addHelp } from "../common/help.js";
import { endOnSignal } from "../common/interrupt.js";
import { usage } from "../common/usage.js";
import { printAnswer, streamPrinter } from "../output/answer-output.js";
import {
  countsText,
  memberTable,
  metadataText,
  STATUS_NAMES,
  statusNamed,
  statusText,
} from "../output/member-table.js";
import { fitted, formatTime, hasColors } from "../output/output.js";

interface MembersFlags extends ClientFlags {
  readonly status?: readonly (typeof STATUS_NAMES)[number][];
  readonly filter?: string;
  readonly where?: string;
  readonly limit?: number;
  readonly watch?: true;
  readonly requireMatch?: true;
}

export function membersCommand(): Command {
  const command = clientCommand("members")
    .description("list the members of the cluster, as one agent sees them")
    .addOption(
      new Option("--status <status...>", "only members of these statuses").choices(STATUS_NAMES),
    )
    .option("--filter <text>", "only members whose address or name contains the text")
    .option(
      "--where <filter>",
      "only members that it picks, like role=api and not cordoned",
      parseFilter,
    )
    .option("--require-match", "fail if no member matches")
    .option("--watch", "then print each change, until Ctrl-C")
    .action((flags: MembersFlags) => {
      return flags.watch === true ? watchMembers(flags) : listMembers(flags);
    });
  return addHelp(command, {
    examples: [
      ["gossip members", "the agent itself is marked with *"],
      ["gossip members --join", "beside a replica, without an agent"],
      ["gossip members --status failed left", "those that are dead"],
      ['gossip members --where "role=api and zone in (a, b)"', "by what they say of themselves"],
      ["gossip members --watch", "the list, then a line for each change"],
      ["gossip members --watch --where joining", "who starts just now"],
      ["gossip members --json | jq -r '.members[].address'", "for scripts"],
      ["gossip members --format csv > members.csv", "for a spreadsheet"],
      ["gossip members --admin 10.0.0.5:7980", "what another agent sees"],
    ],
    text: "With --watch and --json, each line is one answer of WatchMembers.",
  });
}

async function listMembers(flags: MembersFlags): Promise<void> {
  const wanted = wantedBy(flags);
  const answer = await listAll(wanted, flags);
  if (answer.counts?.live === 1) await warnIfAlone(flags);
  printAnswer("members", answer, flags, () => {
    console.log(shownTable(answer.members, flags));
    const picked = isFiltered(flags) ? `${answer.members.length} picked, of ` : "";
    const hint = answer.members.length === 0 ? noMatchHint(flags) : "";
    if (flags.header) console.log(`\n${picked}${countsText(answer.counts)}${hint}`);
  });
  if (flags.requireMatch === true && answer.members.length === 0) {
    throw new CommandFailed("there is no such member");
  }
}

/**
 * Warns if an agent that lists only itself is cut off or has not found its cluster. The member list alone does not show
 * that.
 */
async function warnIfAlone(flags: MembersFlags): Promise<void> {
  const asked = ask(flags, (client, options) => client.getHealth({}, options));
  // Ignore a failure of this extra call, because the list has already arrived.
  const health = await asked.catch(() => undefined);
  if (health?.joined !== false) return;
  console.error(`gossip: this agent is part of no cluster: ${printable(health.reason)}`);
  for (const { seed, reason } of health.seeds) {
    if (reason !== "") console.error(`gossip: seed ${printable(seed)}: ${printable(reason)}`);
  }
}

/** A hint about the most common mistakes, for when no member matches. */
function noMatchHint({ filter = "", where = "" }: MembersFlags): string {
  if (filter.includes("=")) return "\n--filter looks for text; --where compares keys.";
  if (where === "") return "";
  return "\nKeys and values have to match exactly, and members that failed or left have no metadata.";
}

function wantedBy({ status = [], filter = "", where = "" }: MembersFlags) {
  return { statuses: status.map(statusNamed), contains: filter, where };
}

function isFiltered({ status = [], filter = "", where = "" }: MembersFlags): boolean {
  return status.length > 0 || filter !== "" || where !== "";
}

async function watchMembers(flags: MembersFlags): Promise<void> {
  endOnSignal();
  const { requireMatch, format } = flags;
  if (requireMatch !== undefined)
    throw usage("--watch waits for matches: leave out --require-match");
  if (format === "csv") throw usage("--watch has no columns: take --format jsonl");
  const print = streamPrinter("members --watch", flags);
  const watched: Watched = { snapshot: [], shown: new Map() };
  const wanted = wantedBy(flags);
  const answers = follow(flags, (client, options) => client.watchMembers(wanted, options));
  for await (const answer of answers) {
    print(answer, () => {
      watched.snapshot = showAnswer(answer, watched, flags);
    });
  }
}

/** The state of `--watch` between responses. */
interface Watched {
  /** The members of an incomplete snapshot. */
  snapshot: readonly Member[];
  /**
   * The last line printed for each member's address. It is used to suppress duplicate lines, because the agent also
   * reports changes to fields that the line does not show.
   */
  readonly shown: Map<string, string>;
}

/**
 * Prints one response. If it is part of an incomplete snapshot, prints nothing and returns the members received so far.
 */
function showAnswer(
  { kind }: WatchMembersResponse,
  { snapshot, shown }: Watched,
  flags: MembersFlags,
): Member[] {
  switch (kind.case) {
    case "snapshot": {
      const members = [...(kind.value.first ? [] : snapshot), ...kind.value.members];
      if (!kind.value.last) return members;
      console.log(shownTable(members, flags));
      for (const member of members) shown.set(member.address, textOf(member));
      return [];
    }
    case "changes":
      for (const member of kind.value.members) {
        const text = textOf(member);
        if (shown.get(member.address) !== text) console.log(`${formatTime(Date.now())}  ${text}`);
        shown.set(member.address, text);
      }
      for (const address of kind.value.removed) {
        shown.delete(address);
        const what = isFiltered(flags) ? "no match" : "forgotten";
        console.log(`${formatTime(Date.now())}  ${said(what, address)}`);
      }
      return [];
    case undefined:
      return [];
    default:
      kind satisfies never;
      return [];
  }
}

/** The member table, fitted to the terminal and coloured by status. */
function shownTable(members: readonly Member[], flags: MembersFlags): string {
  const { header } = flags;
  const lines = fitted(memberTable(members, agentNowMs(flags), { header })).split("\n");
  if (!hasColors()) return lines.join("\n");
  const offset = header ? 1 : 0;
  return lines.map((line, index) => colored(line, members[index - offset]?.status)).join("\n");
}

function colored(line: string, status: MemberStatus | undefined): string {
  switch (status) {
    case MemberStatus.SUSPECTED:
      return styleText("yellow", line);
    case MemberStatus.FAILED:
      return styleText("red", line);
    case MemberStatus.LEFT:
      return styleText("dim", line);
    default:
      return line;
  }
}

function textOf({ address, info, status }: Member): string {
  const name = info?.name ?? "";
  const text = [address, name === "" ? "" : `(${name})`].filter((part) => part !== "").join(" ");
  return `${said(statusText(status satisfies MemberStatus), text)} ${metadataText(info)}`.trimEnd();
}

function said(what: string, text: string): string {
  return `${what.padEnd(9)}  ${printable(text)}`;
}
