// The config file of an agent: YAML, which includes JSON. An invalid setting is reported with its line and key.

import { GossipError, shownValue, thrownText } from "gossip/internal/peer.js";
import * as v from "valibot";
import {
  type Document,
  isMap,
  isNode,
  isPair,
  isScalar,
  Lexer,
  LineCounter,
  parseDocument,
  visit,
} from "yaml";
import { fileText } from "../common/file-text.js";
import { usage } from "../common/usage.js";
import { type AgentSettings, SETTING_KEYS, type SettingKey, settingOf } from "./agent-settings.js";

/**
 * The size limit of the file in lexer tokens (words, punctuation, spaces and line ends). It is enough for more than
 * 20,000 list items.
 */
const MAX_CONFIG_TOKENS = 131_072;
const MAX_ALIASES = 100;
const FENCE = /^\s*(```|~~~)/;
/**
 * Matches a no-break space only where YAML needs an ordinary space: in the indentation, or after a dash or a key.
 * Values may contain no-break spaces.
 */
const NO_BREAK_SPACE = /^ *(- +)?([\w.-]+:?)?[\u00a0\u2007\u202f]/;

/** What a config file holds. */
export interface ConfigFile {
  readonly settings: AgentSettings;
  /** The line of each key in the file. */
  readonly lines: ReadonlyMap<SettingKey, number>;
}

type Path = readonly (string | number)[];

/**
 * The schema of each setting, by its key in the config file. The object has no prototype, so that `constructor` is not
 * taken for a setting.
 */
const ENTRIES: Record<string, v.GenericSchema> = Object.assign(
  Object.create(null),
  Object.fromEntries(SETTING_KEYS.map((key) => [key, v.optional(schemaOf(key))] as const)),
);
/** The schema of the whole config file. The cast is safe, because `ENTRIES` holds the settings' own schemas. */
const SCHEMA = v.strictObject(ENTRIES) as unknown as v.GenericSchema<unknown, AgentSettings>;

/**
 * Reads and validates the file. Rejects with a usage error that names the file and, for an invalid setting, the line
 * and the key.
 */
export async function readConfigFile(path: string): Promise<ConfigFile> {
  const reading = await fileText(path);
  if (reading.type === "fault") {
    const { fault, cause } = reading;
    throw usage(`the config file ${path} ${fault}: name the right one with --config`, cause);
  }
  try {
    return parseConfig(path, reading.text);
  } catch (error) {
    const message =
      error instanceof GossipError
        ? error.message
        : `${path} cannot be understood (${thrownText(error)}): correct the YAML`;
    throw usage(message + pasteHint(reading.text), error);
  }
}

/**
 * Returns a hint if the file contains a Markdown fence or a no-break space, as text pasted from a web page often does.
 * The YAML parser's own error would not reveal that cause.
 */
function pasteHint(text: string): string {
  const lines = text.split("\n");
  const fence = lines.findIndex((line) => FENCE.test(line));
  if (fence >= 0) return `. Line ${fence + 1} is a Markdown fence: remove the fences`;
  const space = lines.findIndex((line) => NO_BREAK_SPACE.test(line));
  return space < 0 ? "" : `. Line ${space + 1} has a no-break space: use ordinary spaces`;
}

function parseConfig(path: string, text: string): ConfigFile {
  if (!hasAtMostTokens(text, MAX_CONFIG_TOKENS)) {
    throw usage(`${path} is too large for a config file: name the right one with --config`);
  }
  const lineCounter = new LineCounter();
  const document = parseDocument(text, { lineCounter, prettyErrors: false, uniqueKeys: false });
  const [error] = document.errors;
  const lineAt = (offset: number): number => lineCounter.linePos(offset).line;
  if (error !== undefined) {
    throw usage(`${path}:${lineAt(error.pos[0])}: ${error.message}: correct the YAML`, error);
  }
  if (document.contents !== null && !isMap(document.contents)) {
    throw usage(`${path}:1: the file must hold keys with values, like name: worker-1`);
  }
  useWrittenText(document);
  checkUniqueKeys(document, path, lineAt);
  const result = v.safeParse(SCHEMA, plainOf(document, path, lineAt) ?? {});
  if (result.success) return { settings: result.output, lines: linesOf(document, lineAt) };
  const [issue] = result.issues;
  const keys: Path = (issue.path ?? []).map(({ key }) => key as string | number);
  const offset = offsetOf(document, keys);
  throw usage(`${path}:${lineAt(offset)}: ${faultText(issue, keys)}`);
}

function schemaOf(key: SettingKey): v.GenericSchema {
  const { schema, isSecret } = settingOf(key);
  const advice = `is a secret: put it in a file of its own, and name that with ${key}File`;
  return isSecret ? v.custom(() => false, advice) : schema;
}

/**
 * Converts YAML numbers and booleans back to their source text, because settings parse text: `1.10` and `007` keep
 * their digits. Also removes settings that have no value.
 */
function useWrittenText(document: Document.Parsed): void {
  visit(document, {
    Pair(_, { key, value }, ancestors) {
      const isEmpty = value === null || (isScalar(value) && value.value === null);
      // Do not remove an empty setting for encryption keys or TLS. Validation must reject it, so that an empty
      // `keysFile` cannot silently turn encryption off.
      const isOptional =
        isScalar(key) &&
        SETTING_KEYS.includes(key.value as SettingKey) &&
        !/^(keys|tls)/.test(String(key.value));
      return isEmpty && isOptional && ancestors.at(-1) === document.contents
        ? visit.REMOVE
        : undefined;
    },
    Scalar(_, scalar) {
      const isTyped = typeof scalar.value === "number" || typeof scalar.value === "boolean";
      if (isTyped) scalar.value = scalar.source ?? String(scalar.value);
    },
  });
}

/** Rejects duplicate keys. The parser's own check is disabled because it takes quadratic time. */
function checkUniqueKeys(
  document: Document.Parsed,
  path: string,
  lineAt: (offset: number) => number,
): void {
  visit(document, {
    Map(_, { items }) {
      const seen = new Set<unknown>();
      for (const { key } of items) {
        if (!isScalar(key)) continue;
        if (seen.has(key.value)) {
          const line = lineAt(key.range?.[0] ?? 0);
          throw usage(`${path}:${line}: keys must be unique: give ${key.value} once`);
        }
        seen.add(key.value);
      }
    },
  });
}

/**
 * Whether the YAML text has at most `most` tokens. This is checked before parsing, because parsing a huge file would
 * block the peer during a reload.
 */
function hasAtMostTokens(text: string, most: number): boolean {
  let tokens = 0;
  for (const _ of new Lexer().lex(text)) {
    tokens += 1;
    if (tokens > most) return false;
  }
  return true;
}

/**
 * Converts the document to plain values. Rejects aliases that are unresolved or too many, because they can expand
 * enormously.
 */
function plainOf(
  document: Document.Parsed,
  path: string,
  lineAt: (offset: number) => number,
): unknown {
  let line: number | undefined;
  let aliases = 0;
  visit(document, {
    Alias(_, alias) {
      aliases += 1;
      line ??= lineAt(alias.range?.[0] ?? 0);
      // Limit the number of aliases, because resolving each one searches the whole document.
      if (aliases > MAX_ALIASES)
        throw usage(`${path}:${line}: more than ${MAX_ALIASES} aliases: write them out`);
      if (alias.resolve(document) !== undefined) return undefined;
      line = lineAt(alias.range?.[0] ?? 0);
      return visit.BREAK;
    },
  });
  try {
    return document.toJS();
  } catch (error) {
    const where = line === undefined ? path : `${path}:${line}`;
    const message = `${where}: its aliases cannot be resolved (${thrownText(error)}): write them out`;
    throw usage(message, error);
  }
}

function faultText(issue: v.BaseIssue<unknown>, path: Path): string {
  if (issue.expected === "never") {
    if (path[0] === "stores") return `${path.join(".")} ${issue.message}`;
    const key = path.at(-1);
    const known = SETTING_KEYS.join(", ");
    return `${key} is not a setting of the agent: it has ${known}`;
  }
  return `${path.join(".")} ${issue.message} (it is ${shownValue(String(path[0]), issue.received)})`;
}

/**
 * Returns the offset in the file of the key at `path`. For a list item, which has no key, returns the offset of the
 * value.
 */
function offsetOf(document: Document.Parsed, path: Path): number {
  if (path.length === 0) return 0;
  const parent = path.length === 1 ? document.contents : document.getIn(path.slice(0, -1), true);
  const key = path.at(-1);
  if (isMap(parent)) {
    const pair = parent.items.find((item) => isNode(item.key) && item.key.toJS(document) === key);
    if (isPair(pair) && isNode(pair.key)) return pair.key.range?.[0] ?? 0;
  }
  const value: unknown = document.getIn(path, true);
  return isNode(value) ? (value.range?.[0] ?? 0) : offsetOf(document, path.slice(0, -1));
}

function linesOf(
  document: Document.Parsed,
  lineAt: (offset: number) => number,
): ReadonlyMap<SettingKey, number> {
  const keys = SETTING_KEYS.filter((key) => document.has(key));
  return new Map(keys.map((key) => [key, lineAt(offsetOf(document, [key]))]));
}
