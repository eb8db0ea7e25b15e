// Parses the commands that search an area: GEOSEARCH, GEORADIUS and their variants.

import type { SortedSet } from "../data/sorted-set.js";
import { type Position, positionOf } from "../geohash.js";
import { indexOf } from "../numbers.js";
import { fail, failSyntax } from "../replies.js";
import { boxIn, circleIn, polygonIn, positionIn, type Shape } from "./geo-shapes.js";

/** Which options a command has, beside those of all searches. */
export type Form = "radius" | "read-only radius" | "search" | "storing search";

export class GeoQuery {
  center: Position | undefined;
  shape: Shape | undefined;
  target: string | undefined;
  storesDistances = false;
  /** 1 for the nearest first, and -1 for the farthest. */
  order: 0 | 1 | -1 = 0;
  count = Infinity;
  /** Whether the search ends as soon as it has `count` results. */
  isAny = false;
  readonly extras = new Set<string>();
  readonly #form: Form;
  readonly #zset: SortedSet | undefined;
  /** The options that have given the center and the shape. Each may be repeated, but excludes its alternatives. */
  #from: string | undefined;
  #by: string | undefined;

  constructor(form: Form, zset: SortedSet | undefined) {
    this.#form = form;
    this.#zset = zset;
  }

  /** Any member will do if the key is absent. */
  centerOn(member: string): void {
    const score = this.#zset === undefined ? 0 : this.#zset.get(member);
    this.center = positionOf(score ?? fail(`member ${member} does not exist`));
  }

  /** `command` is the name for error messages. */
  readOptions(words: readonly string[], command: string): void {
    for (let at = 0; at < words.length;) {
      const name = (words[at++] as string).toLowerCase();
      const take = (count: number): string[] => {
        at += count;
        return at <= words.length ? words.slice(at - count, at) : failSyntax();
      };
      if (this.#readCommon(name, take)) continue;
      if (this.#form === "radius") this.#readTarget(name, take);
      else if (this.#form === "read-only radius") failSyntax();
      else this.#readArea(name, take, words.length - at);
    }
    this.#check(command);
    if (this.count < Infinity && !this.isAny) this.order ||= 1;
  }

  #readCommon(name: string, take: (count: number) => string[]): boolean {
    if (name === "withdist" || name === "withhash" || name === "withcoord") this.extras.add(name);
    else if (name === "any") this.isAny = true;
    else if (name === "asc" || name === "desc") this.order = name === "asc" ? 1 : -1;
    else if (name === "count") this.count = indexOf(take(1)[0] as string);
    else return false;
    return this.count > 0 || fail("COUNT must be > 0");
  }

  #readTarget(name: string, take: (count: number) => string[]): void {
    if (name !== "store" && name !== "storedist") failSyntax();
    [this.target] = take(1);
    this.storesDistances = name === "storedist";
  }

  #readArea(name: string, take: (count: number) => string[], wordsLeft: number): void {
    if (name === "storedist" && this.#form === "storing search") {
      this.storesDistances = true;
      return;
    }
    if (name.startsWith("from") || name === "bypolygon")
      this.#from = (this.#from ?? name) === name ? name : failSyntax();
    if (name.startsWith("by")) this.#by = (this.#by ?? name) === name ? name : failSyntax();
    if (name === "frommember") this.centerOn(take(1)[0] as string);
    else if (name === "fromlonlat") this.center = positionIn(take(2));
    else if (name === "byradius") this.shape = circleIn(take(2));
    else if (name === "bybox") this.shape = boxIn(take(3));
    else if (name === "bypolygon" && wordsLeft >= 2) this.#readPolygon(take, wordsLeft - 1);
    else failSyntax();
  }

  #readPolygon(take: (count: number) => string[], wordsLeft: number): void {
    const count = indexOf(take(1)[0] as string, "invalid number of vertices");
    if (count >= 2 ** 31 || count < -(2 ** 31)) fail("invalid number of vertices");
    if (count < 3 || 2 * count > wordsLeft)
      fail("GEOSEARCH BYPOLYGON must have at least 3 vertices");
    this.shape = polygonIn(take(2 * count));
    this.center = this.shape.center;
  }

  #check(command: string): void {
    if (this.target !== undefined && this.extras.size > 0) {
      const subject = this.#form === "radius" ? "STORE option in GEORADIUS" : "GEOSEARCHSTORE";
      fail(`${subject} is not compatible with WITHDIST, WITHHASH and WITHCOORD options`);
    }
    if (this.center === undefined)
      fail(`exactly one of FROMMEMBER or FROMLONLAT can be specified for ${command}`);
    if (this.shape === undefined && this.#form.endsWith("search"))
      fail(`exactly one of BYRADIUS, BYBOX and BYPOLYGON can be specified for ${command}`);
    if (this.isAny && this.count === Infinity) fail("the ANY argument requires COUNT argument");
  }
}
