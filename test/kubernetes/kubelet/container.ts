// Stands in for a container runtime. A container is process 1 of its own namespaces, in a chroot that has this
// machine's /usr and Node.js in place of an image.

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { logTo } from "../cluster/events.js";
import { DNS_ADDRESS, type PodNetwork } from "../cluster/network.js";
import { attempt, type Outcome } from "../cluster/programs.js";
import { variablesOf } from "./variables.js";
import { type Mount, mountsOf } from "./volumes.js";

/** The entry point of each image. A tag that is a version number is ignored. */
const IMAGES = {
  shop: ["node", "shop.js"],
  "shop:wrong-port": ["env", "PORT=3001", "node", "shop.js"],
  "shop-on-redis": ["node_modules/.bin/gossip", "run", "--", "node", "shop-on-redis.js"],
  gossip: ["node", "node_modules/gossip/dist/cli/main.js"],
};
const IMAGE_VARIABLES = {
  PATH: "/opt/node/bin:/usr/bin:/usr/sbin",
  HOME: "/home/node",
  NODE_ENV: "production",
};
/** The user `node` of the Node.js images. */
const USER = 1000;

export class Container {
  readonly #pod;
  readonly #network: PodNetwork;
  readonly #root: string;
  #env: Record<string, string> = {};
  #mounts: Mount[] = [];
  #child: ChildProcess | undefined;

  constructor(pod, network: PodNetwork) {
    this.#pod = pod;
    this.#network = network;
    this.#root = resolve("roots", pod.metadata.uid);
  }

  get isRunning(): boolean {
    return this.#pid() > 0;
  }

  /** Sets up the variables, files and volumes, which all restarts share. */
  async prepare(): Promise<void> {
    this.#env = { ...IMAGE_VARIABLES, ...(await variablesOf(this.#pod, this.#network.ip)) };
    this.#mounts = [
      { from: "/usr", to: "/usr", isReadOnly: true },
      { from: resolve(process.execPath, "../.."), to: "/opt/node", isReadOnly: true },
      { from: process.env.APP, to: "/app", isReadOnly: true },
      ...(await mountsOf(this.#pod)),
    ];
    this.#writeRoot();
  }

  /** Runs the image's program, and resolves with its exit code. */
  async run(): Promise<number> {
    const { image, args = [] } = this.#pod.spec.containers[0];
    const command = [...IMAGES[image.replace(/:[\d.]+$/, "")], ...args];
    const network = `--net=/run/netns/${this.#network.name}`;
    const unshare = ["unshare", "--mount", "--uts", "--pid", "--kill-child"];
    const enter = ["sh", "-ec", this.#entryScript(), "sh"];
    this.#child = spawn("nsenter", [network, ...unshare, ...enter, ...command], {
      env: this.#env,
      detached: true,
      stdio: logTo(this.#pod.metadata.name),
    });
    const [code] = await once(this.#child, "exit");
    this.#child = undefined;
    return code ?? 137;
  }

  signal(name: NodeJS.Signals): void {
    const pid = this.#pid();
    if (pid > 0) process.kill(pid, name);
  }

  /** Runs a command with the container's namespaces, files, user and variables. */
  exec(command: readonly string[]): Promise<Outcome> {
    const place = ["--mount", "--uts", "--net", "--pid", "--root", "--wd"];
    const user = [`--setuid=${USER}`, `--setgid=${USER}`];
    const args = [`--target=${this.#pid()}`, ...place, ...user, ...command];
    return attempt("nsenter", args, this.#env);
  }

  /** The container's process 1, which is the only child of `unshare`. It is 0 if no such process runs. */
  #pid(): number {
    const parent = this.#child?.pid;
    if (parent === undefined) return 0;
    return Number(readFileSync(`/proc/${parent}/task/${parent}/children`, "utf8"));
  }

  #writeRoot(): void {
    const folders = ["dev", "etc", "home/node", "proc", "tmp", ...this.#mounts.map(({ to }) => to)];
    for (const folder of folders) mkdirSync(join(this.#root, folder), { recursive: true });
    for (const link of ["bin", "lib", "lib64"]) symlinkSync(`usr/${link}`, join(this.#root, link));
    const files = {
      "resolv.conf": [
        "search default.svc.cluster.local svc.cluster.local cluster.local",
        `nameserver ${DNS_ADDRESS}`,
        "options ndots:5",
      ],
      hosts: ["127.0.0.1 localhost", `${this.#network.ip} ${this.#pod.metadata.name}`],
      passwd: [`node:x:${USER}:${USER}::${IMAGE_VARIABLES.HOME}:/bin/sh`],
    };
    for (const [name, lines] of Object.entries(files))
      writeFileSync(join(this.#root, "etc", name), `${lines.join("\n")}\n`);
  }

  /** The root is always read-only, because all shipped manifests ask for that. */
  #entryScript(): string {
    const root = this.#root;
    const mounts = [{ from: root, to: "/", isReadOnly: true }, ...this.#mounts].map(
      ({ from, to, isReadOnly }) =>
        `mount --bind -o ${isReadOnly ? "ro" : "rw"} '${from}' '${root}${to}'`,
    );
    return `
      hostname ${this.#pod.metadata.name}
      ${mounts.join("\n")}
      mount --rbind /dev ${root}/dev
      mount -t proc proc ${root}/proc
      exec unshare --root=${root} --wd=/app --setgid=${USER} --setuid=${USER} "$@"
    `;
  }
}
