// Member filters: a function, or a line of text such as `role=api and zone in (a, b) and not cordoned`.

import { GossipError } from "../base/core/errors.js";
import type { PeerInfo, PeerMetadata } from "../base/core/members/record.js";
import { knownOptions } from "../base/input/call-options.js";
import type { Member, MemberDetail } from "./core/table/member.js";

/** The member fields that are local to each peer, and are not replicated. */
type LocalDetail = Partial<Pick<MemberDetail, "roundTripMs" | "isSuspected" | "dialect">>;

/**
 * A member, together with this peer's own observations of it (round-trip time, suspicion and protocol) if they are
 * known.
 */
export type FilteredMember = Member & LocalDetail;

/**
 * Selects members, either with a function or with a text expression such as `role=api and zone in (a, b)`.
 *
 * An expression compares fields with `=`, `!=`, `<`, `<=`, `>`, `>=` and `in (…)`, and combines comparisons with `and`
 * (or a comma), `or`, `not` and parentheses.
 *
 * The fields are `name`, `address`, `status`, `phase`, `health`, `version` (the metadata key of that name if the member
 * has it, and otherwise the record's version), `rtt` (with a unit, as in `5ms`) and `dialect` (`native`, or `seed` for
 * a legacy peer, which receives no messages). Any other field is a metadata key, which can also be written as
 * `metadata.key`.
 *
 * A word on its own tests for a state (`live`, `suspected`, `failed`, `left`, `joining`, `ready`, `cordoned`,
 * `serving`, `not-serving`, `degraded`), or else for the presence of a metadata key.
 */
export type MemberFilter = string | ((member: AskedMember) => boolean);

/** A member as a filter sees it: its metadata is always defined, though it may be empty. */
export interface AskedMember extends Member {
  readonly info: PeerInfo & { readonly metadata: PeerMetadata };
}

type Predicate = (member: FilteredMember) => boolean;

const MAX_LENGTH = 4_096;
/** The number of parsed filters to cache. */
const MAX_KNOWN = 64;
const KNOWN = new Map<string, ReadFilter>();

interface ReadFilter {
  readonly isPicked: Predicate;
  /** Whether the filter reads a field that is local to each peer: `rtt`, `suspected` or `dialect`. */
  readonly usesDetail: boolean;
}

const ALL: Predicate = () => true;

/**
 * Compiles a filter to a function.
 *
 * @throws GossipError INVALID_OPTION for a syntax error, with its position.
 */
export function predicateOf(filter: MemberFilter | undefined): Predicate {
  if (filter === undefined) return ALL;
  if (typeof filter === "function") return (member) => filter(withMetadata(member));
  if (typeof filter !== "string") {
    throw new GossipError("INVALID_OPTION", "where must be a function, or text like role=api");
  }
  return readFilter(filter).isPicked;
}

/**
 * Like `predicateOf`, for filters that must give the same result on all peers. The local fields `rtt`, `suspected` and
 * `dialect` are therefore not allowed.
 *
 * @throws GossipError INVALID_OPTION for a syntax error, or if the filter uses a local field.
 */
export function memberPredicateOf(filter: MemberFilter | undefined): (member: Member) => boolean {
  const isPicked = predicateOf(filter);
  if (typeof filter !== "string" || !readFilter(filter).usesDetail) return isPicked;
  const message = "where: rtt, suspected and dialect work only in peer.members() and peer.ask()";
  throw new GossipError("INVALID_OPTION", message);
}

/**
 * Validates option names like {@link knownOptions}, for calls whose options may contain a `where` filter.
 *
 * @throws GossipError INVALID_OPTION if the filter was passed in place of the options object.
 */
export const withWhere: typeof knownOptions = (call, options, names) => {
  if (typeof options === "object") return knownOptions(call, options, names);
  throw new GossipError("INVALID_OPTION", 'a filter is passed as { where: "role=api" }');
};

function withMetadata(member: Member): AskedMember {
  if (hasMetadata(member)) return member;
  return { ...member, info: { ...member.info, metadata: {} } };
}

/** Whether the member's info has metadata. Uses `in`, because reading the property may trigger a costly decode. */
function hasMetadata(member: Member): member is AskedMember {
  return "metadata" in member.info;
}

function readFilter(text: string): ReadFilter {
  const known = KNOWN.get(text);
  if (known !== undefined) return known;
  const reader = new FilterReader(text);
  const read = { isPicked: reader.read(), usesDetail: reader.usesDetail };
  if (KNOWN.size === MAX_KNOWN) KNOWN.clear();
  KNOWN.set(text, read);
  return read;
}

/**
 * Adds this peer's own observations (round-trip time, suspicion and protocol) to a member, for a text filter. They are
 * looked up only if the filter reads them.
 */
export function withDetail(
  member: Member,
  detailOf: (address: string) => LocalDetail | undefined,
): FilteredMember {
  return Object.create(member, {
    roundTripMs: { get: () => detailOf(member.address)?.roundTripMs },
    isSuspected: { get: () => detailOf(member.address)?.isSuspected },
    dialect: { get: () => detailOf(member.address)?.dialect },
  });
}

type Kind = "word" | "text" | "mark" | "end";

interface Token {
  readonly kind: Kind;
  readonly text: string;
  readonly at: number;
}

const TOKEN =
  /\s*(?:(<=|>=|!=|[=<>(),])|"((?:[^"\\]|\\.)*)"|'((?:[^'\\]|\\.)*)'|([^\s=<>!(),"']+))/uy;
const COMPARISONS: ReadonlySet<string> = new Set(["=", "!=", "<", "<=", ">", ">="]);
/** The filter word for a live member that does not answer this peer. This state is local to each peer. */
const SUSPECTED = "suspected";
const STATES = ["live", "failed", "left"];
const PHASES = ["joining", "ready", "cordoned"];
const HEALTH = ["serving", "not-serving", "degraded"];
/** The allowed values of the filter fields that have a fixed set of values. */
const VALUES: Readonly<Record<string, readonly string[] | undefined>> = Object.assign(
  Object.create(null),
  { status: [...STATES, SUSPECTED], phase: PHASES, health: HEALTH, dialect: ["native", "seed"] },
);
const UNITS_MS: Readonly<Record<string, number>> = {
  us: 0.001,
  ms: 1,
  s: 1_000,
  m: 60_000,
  h: 3_600_000,
};
const MAX_DEPTH = 64;
/** Matches a dotted version such as `1.10.0`. */
const DOTTED = /^\d+(?:\.\d+)*$/u;

/** Parses one text filter, from left to right. */
class FilterReader {
  usesDetail = false;
  readonly #text: string;
  readonly #tokens: readonly Token[];
  #next = 0;
  #depth = 0;

  constructor(text: string) {
    this.#text = text;
    if (text.length > MAX_LENGTH)
      throw this.#syntaxError(`it is longer than ${MAX_LENGTH} characters`, 0);
    this.#tokens = this.#split();
  }

  read(): Predicate {
    if (this.#peek().kind === "end") return ALL;
    const predicate = this.#either();
    const { kind, text, at } = this.#peek();
    if (kind !== "end") throw this.#syntaxError(`"${text}" is not expected`, at);
    return predicate;
  }

  #either(): Predicate {
    this.#depth += 1;
    if (this.#depth > MAX_DEPTH) throw this.#syntaxError("too many brackets", this.#peek().at);
    let left = this.#all();
    while (this.#consume("or")) {
      const [first, second] = [left, this.#all()];
      left = (member) => first(member) || second(member);
    }
    this.#depth -= 1;
    return left;
  }

  #all(): Predicate {
    let left = this.#one();
    while (this.#consume("and") || this.#consume(",")) {
      const [first, second] = [left, this.#one()];
      left = (member) => first(member) && second(member);
    }
    return left;
  }

  #one(): Predicate {
    let isNegated = false;
    while (this.#consume("not")) isNegated = !isNegated;
    const predicate = this.#consume("(") ? this.#bracket() : this.#comparison();
    return isNegated ? (member) => !predicate(member) : predicate;
  }

  #bracket(): Predicate {
    const predicate = this.#either();
    this.#expect(")");
    return predicate;
  }

  #comparison(): Predicate {
    const field = this.#value("a field").replace(/^info\.(?=name$|metadata\.)/u, "");
    this.usesDetail ||= field === "rtt" || field === "dialect" || field === SUSPECTED;
    const read = readerOf(field);
    if (this.#consume("in")) {
      this.#expect("(");
      const tests = [this.#equality(field)];
      while (this.#consume(",")) tests.push(this.#equality(field));
      this.#expect(")");
      return (member) => tests.some((isEqual) => isEqual(member));
    }
    const { kind, text, at } = this.#peek();
    if (kind !== "mark" || !COMPARISONS.has(text)) return this.#alone(field);
    this.#next += 1;
    if (text === "=") this.#consume("=");
    if (text === "=" || text === "!=") {
      const isEqual = this.#equality(field);
      return text === "=" ? isEqual : (member) => !isEqual(member);
    }
    const wanted = this.#value("a value");
    const limit = numberOf(wanted);
    if (Number.isNaN(limit) && !DOTTED.test(wanted))
      throw this.#syntaxError(`"${wanted}" is not a number`, at + text.length);
    return (member) => {
      const value = read(member);
      const difference = numberOf(value) - limit;
      return isOrdered(text, Number.isNaN(difference) ? compareDotted(value, wanted) : difference);
    };
  }

  /**
   * Parses a filter word that stands alone, without a comparison operator. Two common mistakes also produce such a
   * word: `role:api`, and the `worker` in `role=api,worker`. Both are rejected, because they would silently match no
   * member.
   */
  #alone(word: string): Predicate {
    const [before, own] = [this.#tokens[this.#next - 2], this.#tokens[this.#next - 1]];
    const isState = [SUSPECTED, ...STATES, ...PHASES, ...HEALTH].includes(word);
    if (own?.kind !== "word" || isState) return stateOf(word);
    if (word.includes(":"))
      throw this.#syntaxError('a field is compared by "=", and not by ":",', own.at);
    if (before?.text === ",")
      throw this.#syntaxError('several values go into in (…): a comma means "and",', own.at);
    return stateOf(word);
  }

  #equality(field: string): Predicate {
    const { kind, at } = this.#peek();
    const wanted = this.#value("a value");
    if (kind === "word" && wanted.includes("*"))
      throw this.#syntaxError("there are no wildcards, and a value with * needs quotes,", at);
    const values = VALUES[field];
    if (values !== undefined && !values.includes(wanted))
      throw this.#syntaxError(`${field} is one of ${values.join(", ")}, and not "${wanted}",`, at);
    if (field === "status" && wanted === SUSPECTED) {
      this.usesDetail = true;
      return stateOf(SUSPECTED);
    }
    const read = readerOf(field);
    const number = numberOf(wanted);
    return (member) => {
      const value = read(member);
      return typeof value === "number" ? value === number : textOf(value) === wanted;
    };
  }

  #value(what: string): string {
    const { kind, text, at } = this.#peek();
    if (kind !== "word" && kind !== "text") throw this.#syntaxError(`${what} is missing`, at);
    this.#next += 1;
    return text;
  }

  #consume(word: string): boolean {
    const { kind, text } = this.#peek();
    if (kind === "text" || kind === "end" || text !== word) return false;
    this.#next += 1;
    return true;
  }

  #expect(mark: string): void {
    if (!this.#consume(mark)) throw this.#syntaxError(`"${mark}" is missing`, this.#peek().at);
  }

  #peek(): Token {
    return this.#tokens[this.#next] ?? { kind: "end", text: "", at: this.#text.length };
  }

  #split(): readonly Token[] {
    const tokens: Token[] = [];
    let at = 0;
    while (this.#text.slice(at).trim() !== "") {
      TOKEN.lastIndex = at;
      const match = TOKEN.exec(this.#text);
      if (match === null) throw this.#syntaxError("the rest cannot be parsed", at);
      const [all, mark, double, single, word = ""] = match;
      const quoted = double ?? single;
      const text = mark ?? quoted?.replace(/\\(.)/gu, "$1") ?? word;
      tokens.push({
        kind: kindOf(mark, quoted),
        text,
        at: at + all.length - all.trimStart().length,
      });
      at = TOKEN.lastIndex;
    }
    return tokens;
  }

  #syntaxError(what: string, at: number): GossipError {
    const text = this.#text.length > 80 ? `${this.#text.slice(0, 80)}…` : this.#text;
    const message = `where: ${what} at character ${at + 1} of "${text}"; write it like role=api and zone in (a, b)`;
    return new GossipError("INVALID_OPTION", message);
  }
}

function kindOf(mark: string | undefined, quoted: string | undefined): Kind {
  if (mark !== undefined) return "mark";
  return quoted === undefined ? "word" : "text";
}

type Value = string | number | Uint8Array | undefined;

function readerOf(field: string): (member: FilteredMember) => Value {
  switch (field) {
    case "name":
      return ({ info }) => info.name;
    case "address":
      return ({ address }) => address;
    case "status":
      return ({ status }) => status;
    case "phase":
      return ({ phase }) => phase;
    case "health":
      return ({ health }) => health;
    case "version":
      // If the member has a metadata key named `version`, filter on that key instead of on the version of the member's
      // record.
      return ({ info, version }) => info.metadata?.["version"] ?? version;
    case "dialect":
      return ({ dialect }) => dialect;
    case "rtt":
      return ({ roundTripMs }) => roundTripMs;
    default: {
      const key = field.startsWith("metadata.") ? field.slice("metadata.".length) : field;
      return ({ info: { metadata } }) =>
        metadata !== undefined && Object.hasOwn(metadata, key) ? metadata[key] : undefined;
    }
  }
}

/** The predicate for a word on its own, which tests for a state or else for the presence of a field. */
function stateOf(word: string): Predicate {
  if (word === SUSPECTED) return ({ isSuspected }) => isSuspected === true;
  if (STATES.includes(word)) return ({ status }) => status === word;
  if (PHASES.includes(word)) return ({ phase }) => phase === word;
  if (HEALTH.includes(word)) return ({ health }) => health === word;
  const read = readerOf(word);
  return (member) => read(member) !== undefined;
}

function textOf(value: Value): string | undefined {
  if (value === undefined || typeof value === "string") return value;
  return typeof value === "number" ? String(value) : Buffer.from(value).toString();
}

/** Parses a number, converting a duration with a unit to milliseconds. Returns NaN for any other value. */
function numberOf(value: Value): number {
  if (typeof value === "number") return value;
  const match = /^(-?\d+(?:\.\d+)?)(us|ms|s|m|h)?$/u.exec(textOf(value) ?? "");
  return match === null ? Number.NaN : Number(match[1]) * (UNITS_MS[match[2] ?? "ms"] ?? 1);
}

/** Compares versions part by part. Returns NaN if either is not a version. */
function compareDotted(value: Value, wanted: string): number {
  if (typeof value !== "string" || !DOTTED.test(value) || !DOTTED.test(wanted)) return Number.NaN;
  const [left, right] = [value.split("."), wanted.split(".")];
  const length = Math.max(left.length, right.length);
  const differences = Array.from(
    { length },
    (_, at) => Number(left[at] ?? 0) - Number(right[at] ?? 0),
  );
  return differences.find((difference) => difference !== 0) ?? 0;
}

function isOrdered(comparison: string, difference: number): boolean {
  switch (comparison) {
    case "<":
      return difference < 0;
    case "<=":
      return difference <= 0;
    case ">":
      return difference > 0;
    default:
      return difference >= 0;
  }
}
