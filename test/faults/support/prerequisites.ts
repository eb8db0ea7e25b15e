// Checks that this machine can run the fault tests, and defines the prefix of their network namespaces.

import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";

/** The name prefix of all network namespaces that these tests create. */
export const NETWORK_PREFIX = process.env["GOSSIP_FAULTS_PREFIX"] ?? "gossip-faults";

/** The required programs, each mapped to the Debian package that provides it. */
const PROGRAMS = {
  ip: "iproute2",
  nft: "nftables",
  socat: "socat",
  faketime: "faketime",
} as const;

/** Returns the reason why the fault tests cannot run on this machine, or undefined if they can. */
export function missingPrerequisite(): string | undefined {
  if (process.platform !== "linux") return "they need the network namespaces of Linux";
  if (process.getuid?.() !== 0) return "only root may make network namespaces";
  const missing = Object.entries(PROGRAMS).filter(([program]) => !isInstalled(program));
  if (missing.length === 0) return whyNoNamespaces();
  const packages = missing.map(([, name]) => name).join(" ");
  return `programs are missing here: install them, such as with \`apt-get install ${packages}\``;
}

/** Tries to create a network namespace, because a container may forbid that even to root. */
function whyNoNamespaces(): string | undefined {
  const name = `${NETWORK_PREFIX}-${process.pid}-trial`;
  try {
    execFileSync("ip", ["netns", "add", name], { stdio: "pipe" });
    execFileSync("ip", ["netns", "delete", name], { stdio: "pipe" });
    return undefined;
  } catch (error) {
    return `the system does not let them make network namespaces: ${(error as Error).message.trim()}`;
  }
}

function isInstalled(program: string): boolean {
  const folders = [...(process.env["PATH"] ?? "").split(delimiter), "/usr/sbin", "/sbin"];
  return folders.some((folder) => existsSync(join(folder, program)));
}
