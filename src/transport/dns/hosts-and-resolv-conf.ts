// The system's resolver configuration: /etc/hosts, /etc/resolv.conf, and the variables LOCALDOMAIN, RES_OPTIONS and
// HOSTALIASES.

import { readFileSync, statSync } from "node:fs";
import { isIP } from "node:net";
import { hostname } from "node:os";
import { thrownCode } from "../../base/core/thrown.js";

/** The size limit of a resolver configuration file. It is larger than any realistic file. */
const MAX_FILE_BYTES = 16 * 1_024 * 1_024;
/** The C library's default for the `ndots` option. */
const DEFAULT_MIN_DOTS = 1;
const MAX_MIN_DOTS = 15;

export interface NameFilePaths {
  readonly hosts: string;
  readonly resolvConf: string;
}

/**
 * The paths of the system's hosts file and resolv.conf. Windows keeps its hosts file elsewhere, and has no file for the
 * search list.
 */
const SYSTEM_NAME_FILES: NameFilePaths =
  process.platform === "win32"
    ? {
        hosts: `${process.env["SystemRoot"] ?? "C:\\Windows"}\\System32\\drivers\\etc\\hosts`,
        resolvConf: "",
      }
    : { hosts: "/etc/hosts", resolvConf: "/etc/resolv.conf" };

/**
 * The parts of resolv.conf(5) that decide which names are queried in DNS. The name servers are not among them, because
 * Node's resolver reads those itself.
 */
interface ResolvConf {
  /** The search domains. Undefined if the file has no search list. */
  readonly domains: readonly string[] | undefined;
  readonly options: readonly string[];
}

/**
 * Reads the resolver configuration files, and rereads each only when it changes. Reads are synchronous, because the
 * files are small and local, and the application may be occupying the thread pool.
 */
export class NameFiles {
  readonly #hosts: WatchedFile<ReadonlyMap<string, readonly string[]>>;
  readonly #resolvConf: WatchedFile<ResolvConf>;
  readonly #aliases: WatchedFile<ReadonlyMap<string, string>>;
  readonly #system: {
    readonly env: Readonly<Record<string, string | undefined>>;
    hostname(): string;
  };

  constructor(
    paths: NameFilePaths = SYSTEM_NAME_FILES,
    system: { env: Readonly<Record<string, string | undefined>>; hostname(): string } = {
      env: process.env,
      hostname,
    },
  ) {
    this.#system = system;
    this.#aliases = new WatchedFile(system.env["HOSTALIASES"] ?? "", readAliases);
    this.#hosts = new WatchedFile(paths.hosts, readHosts);
    this.#resolvConf = new WatchedFile(paths.resolvConf, readResolvConf);
  }

  /** An error message if Node's permission model forbids reading the hosts file or resolv.conf. */
  get fault(): string | undefined {
    return this.#hosts.fault ?? this.#resolvConf.fault;
  }

  /** The addresses of a name in the hosts file, in file order. */
  addressesOf(name: string): readonly string[] {
    return this.#hosts.read().get(canonical(name)) ?? [];
  }

  /** The address families to ask DNS for. */
  get families(): readonly (4 | 6)[] {
    return this.#options.includes("no-aaaa") ? [4] : [4, 6];
  }

  /** Returns the names to query in DNS for `name`, in order, after applying the search domains and HOSTALIASES. */
  candidatesOf(name: string): readonly string[] {
    if (name.endsWith(".")) return [name];
    const dots = name.split(".").length - 1;
    const alias = dots === 0 ? this.#aliases.read().get(canonical(name)) : undefined;
    if (alias !== undefined) return [alias];
    const options = this.#options;
    const given = options.flatMap((option) => /^ndots:(\d+)/.exec(option)?.[1] ?? []).at(-1);
    const minDots = Math.min(Number(given ?? DEFAULT_MIN_DOTS), MAX_MIN_DOTS);
    // Append each search domain to the name. The search domain "." is the DNS root, so it yields the name itself.
    const searched = this.#domains.map((domain) =>
      `${name}.${domain.replace(/^\./, "")}`.replace(/\.$/, ""),
    );
    const skipsBare =
      dots === 0 &&
      searched.length > 0 &&
      options.some((option) => /^no[-_]tld[-_]query/.test(option));
    return [
      ...new Set(
        dots >= minDots ? [name, ...searched] : [...searched, ...(skipsBare ? [] : [name])],
      ),
    ];
  }

  get #options(): readonly string[] {
    return [...this.#resolvConf.read().options, ...wordsOf(this.#system.env["RES_OPTIONS"] ?? "")];
  }

  /** The search domains. Without a search list, this is the domain of this machine's host name. */
  get #domains(): readonly string[] {
    const { env, hostname } = this.#system;
    if (env["LOCALDOMAIN"] !== undefined) return wordsOf(env["LOCALDOMAIN"]);
    return this.#resolvConf.read().domains ?? /\.(.+)/.exec(hostname())?.slice(1) ?? [];
  }
}

const NO_FILE = { ino: 0, size: 0, mtimeMs: 0, ctimeMs: 0 };

/** Caches a file's parsed content until it changes. A file that was never readable counts as empty. */
class WatchedFile<T> {
  readonly #path: string;
  readonly #parse: (text: string) => T;
  #version = "";
  #content: T;
  /**
   * An error message, set if Node's permission model denies reading the file. It is never cleared, because permissions
   * do not change while the process runs.
   */
  fault: string | undefined;

  constructor(path: string, parse: (text: string) => T) {
    this.#path = path;
    this.#parse = parse;
    this.#content = parse("");
  }

  read(): T {
    if (this.#path === "") return this.#content;
    try {
      const stats = statSync(this.#path, { throwIfNoEntry: false });
      const { ino, size, mtimeMs, ctimeMs } = stats ?? NO_FILE;
      const version = [ino, size, mtimeMs, ctimeMs].join();
      if (version === this.#version) return this.#content;
      // Read only regular files, because reading a pipe would block the whole process.
      const isRead = stats?.isFile() === true && size <= MAX_FILE_BYTES;
      this.#content = this.#parse(isRead ? readFileSync(this.#path, "utf8") : "");
      this.#version = version;
    } catch (error) {
      if (thrownCode(error) === "ERR_ACCESS_DENIED") {
        this.fault = `${this.#path} may not be read: allow it with --allow-fs-read=${this.#path}`;
      }
      // If the file cannot be read, for example because file descriptors have run out, keep the content from the
      // previous read.
    }
    return this.#content;
  }
}

function readHosts(text: string): ReadonlyMap<string, readonly string[]> {
  const addresses = new Map<string, string[]>();
  for (const line of text.split("\n")) {
    const [address = "", ...names] = wordsOf(line.replace(/#.*/, ""));
    if (isIP(address.split("%", 1)[0] ?? "") === 0) continue;
    for (const name of names) {
      const known = addresses.get(canonical(name)) ?? [];
      if (!known.includes(address)) known.push(address);
      addresses.set(canonical(name), known);
    }
  }
  return addresses;
}

function readResolvConf(text: string): ResolvConf {
  let domains: string[] | undefined;
  const options: string[] = [];
  // As in the C library, a keyword must start its line, and trailing comments are not recognised.
  for (const [, keyword, rest = ""] of text.matchAll(/^(\w+)[ \t]+(\S.*)/gm)) {
    if (keyword === "search") domains = wordsOf(rest);
    if (keyword === "domain") domains = wordsOf(rest).slice(0, 1);
    if (keyword === "options") options.push(...wordsOf(rest));
  }
  return { domains, options };
}

/**
 * Parses the HOSTALIASES file of hostname(7), which has an alias and a full name on each line. If an alias is repeated,
 * its first line wins.
 */
function readAliases(text: string): ReadonlyMap<string, string> {
  const lines = Array.from(text.matchAll(/^(\S+)[ \t]+(\S+)/gm));
  return new Map(lines.reverse().map(([, alias = "", name = ""]) => [canonical(alias), name]));
}

function wordsOf(text: string): string[] {
  return text.match(/\S+/g) ?? [];
}

function canonical(name: string): string {
  return name.toLowerCase().replace(/\.$/, "");
}
