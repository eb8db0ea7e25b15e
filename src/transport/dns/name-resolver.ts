// Resolves names from the hosts file and DNS, following the C library's rules without calling the C library. A look-up
// through the C library blocks one of the process's four pool threads until DNS answers, cannot be cancelled, and
// delays the process's exit. The C library's other sources (mDNS, NIS) are not consulted.

import { Resolver } from "node:dns";
import { clearTimeout, queueMicrotask, setTimeout } from "../../base/platform-timers.js";
import { NameFiles } from "./hosts-and-resolv-conf.js";

/** Maximum number of concurrent look-ups. Further ones wait. */
const MAX_LOOKUPS = 64;
/** The timeout of one look-up, including the whole search list. */
const LOOKUP_TIMEOUT_MS = 10_000;
/**
 * The settings of a DNS query: the timeout of the first try at a name server, and the number of tries. Each later try
 * waits longer. The timeout is short in case the first name server is dead. The second server must then be asked before
 * the anti-entropy exchange that needs the address times out (`exchangeTimeoutMs`).
 */
const QUERY = { timeout: 1_000, tries: 3 };
/** The query settings for asking a single fallback server, after another server has declined to answer. */
const FALLBACK_QUERY = { ...QUERY, tries: 2 };
/** How long to wait for the second address family once the first has answered. */
const OTHER_FAMILY_WAIT_MS = 500;

/** The result of a look-up: the addresses, best first, or the error. */
export type NameAnswer =
  | { readonly type: "found"; readonly addresses: readonly string[] }
  | { readonly type: "failed"; readonly error: Error };

/** Queries DNS for a name's addresses of one family. */
interface NameQueries {
  query(
    name: string,
    family: 4 | 6,
    onEnd: (addresses: readonly string[], code: string | undefined) => void,
  ): void;
  cancel(): void;
}

/** Where a resolver finds addresses: the system's resolver files, and DNS queries. */
export interface NameSources {
  readonly files: Pick<NameFiles, "addressesOf" | "candidatesOf"> &
    Partial<Pick<NameFiles, "fault" | "families">>;
  newQueries(): NameQueries;
}

/** Resolves host names for one peer or one command, with a limit on concurrent look-ups. */
export class NameResolver {
  readonly #sources: NameSources;
  readonly #running = new Set<Lookup>();
  /** The look-ups that wait for a free slot, oldest first. */
  readonly #waiting = new Set<Lookup>();

  constructor(
    sources: NameSources = { files: new NameFiles(), newQueries: () => new DnsQueries() },
  ) {
    this.#sources = sources;
  }

  /**
   * Looks up a name. `onEnd` is called once, and never before this returns. The returned function cancels the look-up,
   * and then `onEnd` is not called.
   */
  lookup(name: string, onEnd: (answer: NameAnswer) => void): () => void {
    const lookup = new Lookup(name, this.#sources, (answer) => {
      this.#remove(lookup);
      onEnd(answer);
    });
    this.#waiting.add(lookup);
    this.#startNext();
    return () => {
      lookup.cancel();
      this.#remove(lookup);
    };
  }

  /** Cancels all look-ups. */
  close(): void {
    for (const lookup of [...this.#running, ...this.#waiting]) lookup.cancel();
    this.#running.clear();
    this.#waiting.clear();
  }

  #remove(lookup: Lookup): void {
    this.#running.delete(lookup);
    this.#waiting.delete(lookup);
    this.#startNext();
  }

  #startNext(): void {
    for (const lookup of this.#waiting) {
      // The limit on concurrent look-ups does not apply to a name that needs no DNS query.
      if (this.#running.size >= MAX_LOOKUPS && !lookup.isLocal) continue;
      this.#waiting.delete(lookup);
      this.#running.add(lookup);
      lookup.start();
    }
  }
}

class Lookup {
  readonly #name: string;
  readonly #sources: NameSources;
  readonly #onEnd: (answer: NameAnswer) => void;
  readonly #local: readonly string[];
  #queries: NameQueries | undefined;
  #timer: NodeJS.Timeout | undefined;
  #isEnded = false;

  constructor(name: string, sources: NameSources, onEnd: (answer: NameAnswer) => void) {
    this.#name = name;
    this.#sources = sources;
    this.#onEnd = onEnd;
    this.#local = localAddresses(name, sources.files.addressesOf(name));
  }

  /** Whether the name is in the hosts file, or is `localhost` or a subdomain of it, so that no DNS query is needed. */
  get isLocal(): boolean {
    return this.#local.length > 0;
  }

  start(): void {
    if (this.isLocal) {
      queueMicrotask(() => this.#end({ type: "found", addresses: this.#local }));
      return;
    }
    this.#queries = this.#sources.newQueries();
    this.#timer = setTimeout(() => this.#fail("ETIMEOUT"), LOOKUP_TIMEOUT_MS);
    this.#ask(this.#sources.files.candidatesOf(this.#name), "ENOTFOUND");
  }

  cancel(): void {
    this.#isEnded = true;
    clearTimeout(this.#timer);
    this.#queries?.cancel();
  }

  /**
   * Queries DNS for each of the given names in order, until one has an address. `code` is the error code to report if
   * none has.
   */
  #ask([candidate, ...rest]: readonly string[], code: string): void {
    if (this.#isEnded) return;
    if (candidate === undefined) return this.#fail(code);
    this.#askBoth(candidate, (addresses, failure) => {
      if (addresses.length > 0) return this.#end({ type: "found", addresses: inOrder(addresses) });
      // Try the next name. If this query failed with a server error, keep that error code for the final result, because
      // it is more useful than "name not found".
      this.#ask(rest, ABSENT.has(failure) ? code : failure);
    });
  }

  #askBoth(name: string, onEnd: (addresses: readonly string[], code: string) => void): void {
    const found: string[] = [];
    let code = "ENOTFOUND";
    const families = this.#sources.files.families ?? ([4, 6] as const);
    let pending: number = families.length;
    let wait: NodeJS.Timeout | undefined;
    const end = (): void => {
      if (pending < 0) return;
      pending = -1;
      clearTimeout(wait);
      onEnd(found, code);
    };
    for (const family of families) {
      this.#queries?.query(name, family, (addresses, failure) => {
        if (this.#isEnded || pending < 0) return;
        pending -= 1;
        found.push(...addresses);
        if (failure !== undefined && failure !== "ENODATA") code = failure;
        if (pending === 0) end();
        else if (found.length > 0) wait = setTimeout(end, OTHER_FAMILY_WAIT_MS);
      });
    }
  }

  #fail(code: string): void {
    const reasons = [REASONS[code] ?? code, this.#sources.files.fault ?? ""];
    const message = reasons.filter((reason) => reason !== "").join("; ");
    const error = Object.assign(new Error(message), { code });
    this.#end({ type: "failed", error });
  }

  #end(answer: NameAnswer): void {
    if (this.#isEnded) return;
    this.cancel();
    this.#onEnd(answer);
  }
}

/** Messages for the error codes of c-ares. */
const REASONS: Readonly<Record<string, string>> = {
  ENOTFOUND: "neither DNS nor the hosts file has the name (ENOTFOUND)",
  ETIMEOUT: "no name server answered in time (ETIMEOUT)",
  ECONNREFUSED: "no name server can be reached (ECONNREFUSED)",
  ESERVFAIL: "the name server cannot answer (ESERVFAIL)",
  EREFUSED: "the name server refuses to answer (EREFUSED)",
};

/**
 * The error codes with which a name server declines to answer. After such a code Node's resolver does not try the next
 * name server, although the C library does, so we have to retry ourselves.
 */
const DECLINED: ReadonlySet<string | undefined> = new Set(["ESERVFAIL", "EREFUSED", "ENOTIMP"]);
/** The error codes that mean that the name has no address. */
const ABSENT: ReadonlySet<string | undefined> = new Set(["ENOTFOUND", "ENODATA", "EBADNAME"]);

/** Real DNS queries, sent to the given name servers or else to the system's current ones. @internal */
export class DnsQueries implements NameQueries {
  readonly #first = new Resolver(QUERY);
  readonly #resolvers = [this.#first];

  constructor(servers?: readonly string[]) {
    if (servers !== undefined) this.#first.setServers(servers);
  }

  query(
    name: string,
    family: 4 | 6,
    onEnd: (addresses: readonly string[], code: string | undefined) => void,
  ): void {
    this.ask<string>(
      (resolver, onAnswer) => resolver[family === 4 ? "resolve4" : "resolve6"](name, onAnswer),
      onEnd,
    );
  }

  /** Runs a DNS query of any type. If a name server declines it, retries with each server individually. */
  ask<Found>(
    run: (
      resolver: Resolver,
      onAnswer: (error: NodeJS.ErrnoException | null, found?: Found[]) => void,
    ) => void,
    onEnd: (found: readonly Found[], code: string | undefined) => void,
  ): void {
    const attempt = (resolver: Resolver, untried?: readonly string[]): void =>
      run(resolver, (error, found = []) => {
        const code = error === null ? undefined : (error.code ?? error.message);
        const isFinal = code === undefined || code === "ECANCELLED" || ABSENT.has(code);
        if (isFinal || (untried === undefined && !DECLINED.has(code))) return onEnd(found, code);
        const [server, ...rest] = untried ?? this.#fallbacks();
        if (server === undefined || this.#resolvers.length === 0) return onEnd(found, code);
        const next = new Resolver(FALLBACK_QUERY);
        next.setServers([server]);
        this.#resolvers.push(next);
        attempt(next, rest);
      });
    attempt(this.#first);
  }

  cancel(): void {
    for (const resolver of this.#resolvers.splice(0)) resolver.cancel();
  }

  /**
   * Returns the name servers to retry a declined query with, in order. The first configured server comes last, because
   * it is usually the server that declined. It is not skipped, since with `options rotate` another server may have
   * declined.
   */
  #fallbacks(): string[] {
    const servers = this.#first.getServers();
    return servers.length < 2 ? [] : [...servers.slice(1), ...servers.slice(0, 1)];
  }
}

/**
 * Returns the addresses that a name has without DNS. These are its entries in the hosts file (`listed`). Without an
 * entry, `localhost` and its subdomains still resolve to loopback (RFC 6761).
 */
function localAddresses(name: string, listed: readonly string[]): readonly string[] {
  if (listed.length > 0) return inOrder(listed);
  return /(^|\.)localhost\.?$/i.test(name) ? ["127.0.0.1", "::1"] : [];
}

/**
 * Interleaves IPv4 and IPv6 addresses, so that a broken family wastes only one attempt. IPv4 comes first, because
 * partly broken IPv6 is far more common than partly broken IPv4.
 */
function inOrder(addresses: readonly string[]): readonly string[] {
  const v4 = addresses.filter((ip) => !ip.includes(":"));
  const v6 = addresses.filter((ip) => ip.includes(":"));
  const length = Math.max(v4.length, v6.length);
  const both = Array.from({ length }, (_, index) => [v4[index], v6[index]]).flat();
  return [...new Set(both)].filter((ip) => ip !== undefined);
}
