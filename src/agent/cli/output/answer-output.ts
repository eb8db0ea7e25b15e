// Prints an agent's answer as text for people, or as JSON, JSON lines or CSV for programs.

import type { DescMessage, JsonObject, JsonValue, MessageShape } from "@bufbuild/protobuf";
import { type Command, Option } from "commander";
import { stringify } from "csv-stringify/sync";
import { printable } from "gossip/internal/peer.js";
import { ANSWER_SHAPES, type AnsweredCommand, type AnswerShape } from "./answer-shapes.js";
import { isPlainValue, plainJson } from "./plain-json.js";

const FORMATS = ["table", "json", "jsonl", "csv"] as const;

/** The flags that select the output format. */
export interface OutputFlags {
  readonly format: (typeof FORMATS)[number];
  /** Whether tables have a header and a summary. */
  readonly header: boolean;
}

type Answer<Name extends AnsweredCommand> = MessageShape<(typeof ANSWER_SHAPES)[Name]["schema"]>;

/** Adds the flags that select the output format. */
export function withOutputFlags(command: Command): Command {
  return command
    .addOption(
      new Option("--format <format>", "how to print the answer").choices(FORMATS).default("table"),
    )
    .addOption(new Option("--json", "the same as --format json").implies({ format: "json" }))
    .option("--no-header", "omit a table's header and summary");
}

/** Prints an agent's answer in the chosen format; `show` prints the text for people. */
export function printAnswer<Name extends AnsweredCommand>(
  name: Name,
  answer: Answer<Name>,
  { format, header }: OutputFlags,
  show: () => void,
): void {
  const shape: AnswerShape = ANSWER_SHAPES[name];
  const json = plainJson(shape.schema, answer);
  // Sanitize control characters if the output is a terminal. The output of the `store` commands is sanitized even when
  // piped, because the application's users may have written a store's contents.
  const harmless = process.stdout.isTTY || name.startsWith("store ") ? printableLines : String;
  switch (format) {
    case "table":
      show();
      return;
    case "json":
      console.log(harmless(JSON.stringify(json, undefined, 2)));
      return;
    case "jsonl":
      for (const row of rowsOf(shape, json)) console.log(harmless(JSON.stringify(row)));
      return;
    case "csv":
      process.stdout.write(harmless(csvOf(shape, json, header)));
      return;
    default:
      format satisfies never;
  }
}

/** Prints a stream's answers as they arrive. The `json` format is treated as `jsonl`. */
export function streamPrinter<Name extends AnsweredCommand>(name: Name, flags: OutputFlags) {
  const format = flags.format === "json" ? "jsonl" : flags.format;
  let { header } = flags;
  return (answer: Answer<Name>, show: () => void): void => {
    printAnswer(name, answer, { format, header }, show);
    // Print the header only before the first row.
    header = false;
  };
}

function printableLines(text: string): string {
  return text.split("\n").map(printable).join("\n");
}

/** Returns the rows of an answer: the entries of its list field, or the answer itself if it has none. */
function rowsOf({ rows }: AnswerShape, json: JsonObject): readonly JsonValue[] {
  if (rows === undefined) return [json];
  const list = json[rows] ?? [];
  if (Array.isArray(list)) return list;
  return Object.entries(list).map(([name, value]) => ({ name, value }));
}

function csvOf(shape: AnswerShape, json: JsonObject, header: boolean): string {
  return stringify([...rowsOf(shape, json)], {
    header,
    columns: columnsOf(shape),
    cast: { boolean: String, string: inert, object: (value) => inert(JSON.stringify(value)) },
    // Escape formulas, because other peers supplied this text and a spreadsheet would evaluate it.
    escape_formulas: true,
  });
}

/**
 * Escapes spreadsheet formulas that follow a semicolon, a tab or a line break inside a CSV cell. In locales whose list
 * separator is a semicolon or a tab, a spreadsheet starts a new cell at that character even inside quotes.
 */
function inert(text: string): string {
  return text.replace(/(?:^(?=\s)|[;\t\r\n])(?=[\s"]{0,64}[-=+@＝＋－＠])/g, "$&'");
}

/** Derives the CSV columns from the schema, so that they do not depend on the data. */
function columnsOf({ schema, rows }: AnswerShape): string[] {
  const list = schema.fields.find(({ jsonName }) => jsonName === rows);
  if (list === undefined) return fieldsOf(schema);
  return list.fieldKind === "list" && list.message !== undefined
    ? fieldsOf(list.message)
    : ["name", "value"];
}

/** The column names of a message. Nested fields are dotted, as in `info.name`. */
function fieldsOf(schema: DescMessage): string[] {
  return schema.fields.flatMap((field) => {
    const isWithin = field.fieldKind === "message" && !isPlainValue(field.message);
    if (!isWithin) return [field.jsonName];
    return fieldsOf(field.message).map((name) => `${field.jsonName}.${name}`);
  });
}
