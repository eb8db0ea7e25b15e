// `gossip info get|set|unset`: the name and metadata of an agent's peer.

import { Command, InvalidArgumentError } from "commander";
import { metadataHints, pairOf, printable } from "gossip/internal/peer.js";
import type { Info } from "../../gen/gossip/admin/v1/admin_pb.js";
import { ask, type ClientFlags, clientCommand } from "../client/admin-client.js";
import { CommandFailed } from "../common/command-failed.js";
import { addHelp } from "../common/help.js";
import { usage } from "../common/usage.js";
import { printAnswer } from "../output/answer-output.js";
import { valueText } from "../output/member-table.js";
import { plainTable } from "../output/table.js";

interface SetFlags extends ClientFlags {
  readonly name?: string;
}

type Pairs = Readonly<Record<string, string>>;

export function infoCommand(): Command {
  const command = new Command("info")
    .description("read and change a peer's name and metadata")
    .addCommand(getCommand())
    .addCommand(setCommand())
    .addCommand(unsetCommand());
  return addHelp(command, {
    examples: [
      ["gossip info get", "all of it"],
      ["gossip info set zone=eu-1 role=web", "add or change two keys"],
      ["gossip info unset role", "remove one"],
    ],
    text: "Only a peer's own agent changes its info; the others see it with the next rumor.",
  });
}

function getCommand(): Command {
  const command = clientCommand("get", { needsAgent: true })
    .description("print the name and the metadata, or the value of one key")
    .argument("[key]", "a key of the metadata")
    .action(getInfo);
  return addHelp(command, {
    examples: [
      ["gossip info get", "all of it"],
      ["gossip info get zone", "the value alone, for scripts"],
    ],
    failure: "there is no such key",
  });
}

function setCommand(): Command {
  const command = clientCommand("set", { needsAgent: true })
    .description("set metadata keys or the name; other keys stay")
    .argument("[key=value...]", "what to set", collectPair, {})
    .option("--name <name>", "the new name")
    .action(setInfo);
  return addHelp(command, {
    examples: [
      ["gossip info set zone=eu-1 role=web", "two keys"],
      ['gossip info set motd="hello there"', "a value with a space"],
      ["gossip info set --name worker-2", "the name"],
    ],
  });
}

function unsetCommand(): Command {
  const command = clientCommand("unset", { needsAgent: true })
    .description("remove keys from the metadata")
    .argument("<key...>", "the keys")
    .action((removedKeys: string[], flags: ClientFlags) => changeInfo({ removedKeys }, flags));
  return addHelp(command, {
    examples: [["gossip info unset role zone", "a missing key is not an error"]],
  });
}

async function getInfo(key: string | undefined, flags: ClientFlags): Promise<void> {
  const answer = await ask(flags, (client, options) => client.getInfo({}, options));
  if (key === undefined) {
    return printAnswer("info get", answer, flags, () => printInfo(answer.info, flags));
  }
  const value = new Map(Object.entries(answer.info?.metadata ?? {})).get(key);
  if (value === undefined) {
    throw new CommandFailed(
      `${printable(answer.address)} has no metadata ${JSON.stringify(key)}: gossip info get shows what it has`,
    );
  }
  // Print the raw value only if the output is not a terminal, because the value could contain terminal control codes.
  const isRaw = value.kind.case === "text" && !process.stdout.isTTY;
  const text = isRaw ? value.kind.value : valueText(value);
  console.log(flags.format === "json" ? JSON.stringify(text) : text);
}

async function setInfo(pairs: Pairs, flags: SetFlags): Promise<void> {
  const { name } = flags;
  const metadata = Object.fromEntries(
    Object.entries(pairs).map(([key, value]) => {
      return [key, { kind: { case: "text" as const, value } }];
    }),
  );
  if (name === undefined && Object.keys(metadata).length === 0) {
    throw usage("there is nothing to set: give key=value, or --name");
  }
  for (const hint of metadataHints(pairs)) console.error(`gossip: ${hint}`);
  await changeInfo({ metadata, ...(name === undefined ? {} : { name }) }, flags);
}

async function changeInfo(
  change: Parameters<Parameters<Parameters<typeof ask>[1]>[0]["setInfo"]>[0],
  flags: ClientFlags,
): Promise<void> {
  const answer = await ask(flags, (client, options) => client.setInfo(change, options));
  printAnswer("info set", answer, flags, () => printInfo(answer.info, flags));
}

function printInfo(info: Info | undefined, flags: ClientFlags): void {
  const entries = Object.entries(info?.metadata ?? {}).sort(([a], [b]) => (a < b ? -1 : 1));
  console.log(`name: ${printable(info?.name ?? "")}`);
  if (entries.length === 0) return;
  const rows = entries.map(([key, value]) => [printable(key), valueText(value)]);
  console.log(plainTable(["KEY", "VALUE"], rows, flags));
}

function collectPair(text: string, pairs: Pairs): Pairs {
  const pair = pairOf(text);
  if (pair === undefined) throw new InvalidArgumentError("Write key=value.");
  return { ...pairs, [pair[0]]: pair[1] };
}
