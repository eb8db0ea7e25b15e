// A network namespace of its own for each cluster, so that all that passes its loopback interface is
// the cluster's.

import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { atExit } from "../../test/support/at-exit.js";

let made = 0;

/** Whether this process may make namespaces; without them nothing is known of bytes. */
export function canMakeNamespaces(): boolean {
  if (process.getuid?.() !== 0) return false;
  try {
    new Namespace().remove();
    return true;
  } catch {
    return false;
  }
}

/** Where the processes of a cluster run. */
export class Namespace {
  readonly name: string;
  readonly #undo: () => void;

  constructor() {
    made += 1;
    this.name = `gossip-bench-${process.pid}-${made}`;
    ip("netns", "add", this.name);
    this.#undo = atExit(() => ip("netns", "delete", this.name));
    ip("-n", this.name, "link", "set", "lo", "up");
  }

  /** Drops all packets of a process's present sockets, so that not even the kernel answers for them. */
  cutOff(pid: number): void {
    const rules = this.#run(["ss", "--tcp", "--udp", "--all", "--numeric", "--processes"])
      .split("\n")
      .filter((line) => line.includes(`pid=${pid},`))
      .flatMap((line) => {
        // A socket that listens has no remote port.
        const [own, remote = "1-65535"] = line.match(/(?<=:)\d+(?= )/g) ?? [];
        return [`th sport ${own} th dport ${remote}`, `th sport ${remote} th dport ${own}`];
      })
      .map((ports) => `meta l4proto { tcp, udp } ${ports} drop;`);
    if (rules.length === 0) throw new Error(`ss shows no socket of process ${pid}.`);
    const chain = `type filter hook input priority 0; ${rules.join(" ")}`;
    this.#run(["nft", `table inet bench { chain input { ${chain} }; }`]);
  }

  remove(): void {
    this.#undo();
  }

  #run(command: readonly string[]): string {
    const argv = ["netns", "exec", this.name, ...command];
    return execFileSync("ip", argv, { encoding: "utf8", maxBuffer: Number.POSITIVE_INFINITY });
  }
}

/** All bytes that passed the loopback interface that this process sees, headers included. */
export function loopbackBytes(pid: number): number {
  const line = readFileSync(`/proc/${pid}/net/dev`, "utf8")
    .split("\n")
    .find((text) => text.trim().startsWith("lo:"));
  return Number(line?.trim().split(/\s+/)[1] ?? Number.NaN);
}

function ip(...argv: readonly string[]): void {
  execFileSync("ip", argv, { stdio: ["ignore", "ignore", "ignore"] });
}
