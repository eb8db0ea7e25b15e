// The current view. It is stored in the URL, so that the back button and shared links work.

import { signal } from "@preact/signals";
import { ADDRESS_PERIOD_MS } from "./common/limits.js";
import type { ListQuery } from "./member-table/member-list.js";
import { ownList } from "./member-table/own-columns.js";
import { readQuery, writeQuery } from "./member-table/query-text.js";

/** Identifies the map or presence set that the user has selected in the State view. */
export interface StateChoice {
  readonly kind: "map" | "presence";
  readonly name: string;
  /** The configured lifetime of the selected map's keys, or 0 if its keys never expire. */
  readonly lifetimeMs: number;
}

/** A view that the navigation links to, or the page of one member. */
export type Route =
  /** The member list. Without a query, it shows all members, in the columns that the user last chose. */
  | { readonly type: "members"; readonly query?: ListQuery }
  | { readonly type: "overview" }
  | { readonly type: "graph" }
  | { readonly type: "reach" }
  | { readonly type: "timeline" }
  | { readonly type: "charts" }
  | { readonly type: "topics"; readonly topic?: string }
  | { readonly type: "state"; readonly chosen?: StateChoice }
  | { readonly type: "stores"; readonly store?: string }
  | { readonly type: "owners" }
  | { readonly type: "member"; readonly address: string };

export const route = signal<Route>({ type: "overview" });

/** The timer of the pending URL update. `writtenAtMs` is the time of the last update. */
let writing: ReturnType<typeof setTimeout> | undefined;
let writtenAtMs = Number.NEGATIVE_INFINITY;

/** Parses a URL hash into a route. An unknown hash yields the overview. */
export function parseRoute(hash: string): Route {
  const [path = "", query] = hash.replace(/^#[/]?/, "").split(/[?](.*)/s);
  const [type, rest] = path.split(/[/](.*)/s);
  switch (type) {
    case "members":
      return query === undefined ? { type } : { type, query: readQuery(query) };
    case "state":
      return stateRoute(new URLSearchParams(query));
    case "topics": {
      const topic = new URLSearchParams(query).get("topic") ?? "";
      return topic === "" ? { type } : { type, topic };
    }
    case "stores": {
      const store = new URLSearchParams(query).get("store") ?? "";
      return store === "" ? { type } : { type, store };
    }
    case "owners":
    case "graph":
    case "reach":
    case "timeline":
    case "charts":
      return { type };
    case "member":
      return rest === undefined || rest === "" ? { type: "members" } : memberRoute(rest);
    default:
      return { type: "overview" };
  }
}

function stateRoute(query: URLSearchParams): Route {
  const kind = query.has("map") ? "map" : "presence";
  const [name, lifetime] = [query.get(kind) ?? "", Number(query.get("lifetime"))];
  const lifetimeMs = Number.isSafeInteger(lifetime) ? lifetime : 0;
  return name === "" ? { type: "state" } : { type: "state", chosen: { kind, name, lifetimeMs } };
}

function memberRoute(encoded: string): Route {
  try {
    return { type: "member", address: decodeURIComponent(encoded) };
  } catch {
    return { type: "members" };
  }
}

/** Returns the URL hash of a route. */
export function hrefTo(to: Route): string {
  switch (to.type) {
    case "member":
      return `#/member/${encodeURIComponent(to.address)}`;
    case "members":
      return to.query === undefined ? "#/members" : `#/members?${writeQuery(to.query)}`;
    case "state": {
      if (to.chosen === undefined) return "#/state";
      const { kind, name, lifetimeMs } = to.chosen;
      return `#/state?${new URLSearchParams({ [kind]: name, lifetime: `${lifetimeMs}` })}`;
    }
    case "topics":
      return to.topic === undefined
        ? "#/topics"
        : `#/topics?${new URLSearchParams({ topic: to.topic })}`;
    case "stores":
      return to.store === undefined
        ? "#/stores"
        : `#/stores?${new URLSearchParams({ store: to.store })}`;
    default:
      return `#/${to.type}`;
  }
}

/** Sets `route` from the URL hash, at once and whenever the hash changes. */
export function followHash(): void {
  const read = (): void => {
    clearTimeout(writing);
    const to = parseRoute(location.hash);
    if (to.type === "members" && to.query === undefined) showMembers(ownList());
    else route.value = to;
  };
  window.addEventListener("hashchange", read);
  read();
}

/** Navigates to a view. */
export function goTo(to: Route): void {
  location.hash = hrefTo(to);
}

/**
 * Shows the member list for this query. The URL update is throttled, and replaces the current history entry, so that
 * Back does not step through each typed letter.
 */
export function showMembers(query: ListQuery): void {
  route.value = { type: "members", query };
  clearTimeout(writing);
  const write = (): void => {
    writtenAtMs = performance.now();
    history.replaceState(null, "", hrefTo(route.peek()));
  };
  const waitMs = writtenAtMs + ADDRESS_PERIOD_MS - performance.now();
  if (waitMs <= 0) write();
  else writing = setTimeout(write, waitMs);
}
