// Builds both Containerfiles with buildah, and runs their commands in a chroot. Debian and Node.js stand in for the base
// image, so no container runtime or image registry is needed. The tests need root.

import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { npm, packBuilt } from "../../scripts/npm.js";
import { ROOT } from "../files/packages.js";
import { Child } from "../support/child.js";
import { npmInstall, run } from "./projects.js";

const BASE_IMAGE = "docker.io/library/node:26-slim";
const SERVER = `
import { optionsFromEnv, Peer } from "gossip";
import { shutDownOnSignal } from "gossip/http";

const peer = await Peer.start(optionsFromEnv());
shutDownOnSignal(peer, { onShutdown: () => console.log("shuts down") });
const { value } = await peer.store("visits").increment("all");
console.log("visit", value);
`;

let folder: string;

const storage = () => [
  `--root=${folder}/images`,
  `--runroot=${folder}/run`,
  "--storage-driver=vfs",
];
const buildah = async (...argv) => (await run("buildah", folder, ...storage(), ...argv)).trim();

async function makeBaseImage() {
  const container = await buildah("from", "scratch");
  const root = await buildah("mount", container);
  // Node.js links against libatomic, which a minimal Debian lacks.
  await run("debootstrap", folder, "--variant=minbase", "--include=libatomic1", "bookworm", root);
  await run("useradd", folder, `--prefix=${root}`, "--create-home", "--uid=1000", "node");
  copyFileSync(process.execPath, `${root}/usr/local/bin/node`);
  // The base image has the npm that ships with Node.js.
  await npmInstall(folder, "--global", `--prefix=${root}/usr/local`, "npm@11");
  await buildah(
    "config",
    "--env=PATH=/usr/local/bin:/usr/bin:/bin",
    "--env=npm_config_offline=true",
    container,
  );
  await buildah("commit", "--rm", container, BASE_IMAGE);
}

/** Builds an image with the packages in npm's cache, and returns a container of it. */
async function build(name: string, file: string, context: string) {
  const cache = (await npm(["config", "get", "cache"])).stdout.trim();
  const flags = ["--isolation=chroot", "--pull-never", `--volume=${cache}:/root/.npm`];
  await buildah("bud", ...flags, `--file=${ROOT}deploy/${file}`, `--tag=${name}`, context);
  return await buildah("from", "--pull-never", name);
}

/** Runs the image's own command, in a network that has only loopback. */
async function start(container: string, ...variables: string[]) {
  const { Entrypoint = [], Cmd } = JSON.parse(await buildah("inspect", container)).OCIv1.config;
  const isolated = ["unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"];
  const flags = ["--isolation=chroot", ...variables.map((variable) => `--env=${variable}`)];
  return new Child(
    [...isolated, "buildah", ...storage(), "run", ...flags, container, ...Entrypoint, ...Cmd],
    {},
  );
}

/** Signals the innermost process, because buildah would turn SIGTERM into SIGKILL. */
async function terminate(pid: number): Promise<void> {
  const child = await run("pgrep", folder, "--newest", `--parent=${pid}`).catch(() => undefined);
  if (child === undefined) process.kill(pid, "SIGTERM");
  else await terminate(Number(child));
}

describe("the images", { tags: "release" }, () => {
  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), "gossip-images-"));
    await makeBaseImage();
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  test("an application that has installed the tarball builds, shuts down on SIGTERM, and keeps its keys in /data", async () => {
    const app = join(folder, "app");
    mkdirSync(app);
    writeFileSync(join(app, "package.json"), JSON.stringify({ type: "module" }));
    writeFileSync(join(app, "server.js"), SERVER);
    writeFileSync(join(app, ".dockerignore"), "node_modules");
    await npmInstall(app, `./${basename(await packBuilt(ROOT, app))}`);
    const container = await build("app", "Containerfile.app", app);
    for (const count of [1, 2]) {
      await using server = await start(container, "GOSSIP_DATA_DIR=/data");
      await expect.poll(() => server.stdout + server.stderr).toContain(`visit ${count}`);
      await terminate(server.pid);
      expect(await server.ended).toMatchObject({ stdout: expect.stringContaining("shuts down") });
    }
  });

  test("the agent builds, listens on port 7946, and leaves on SIGTERM", async () => {
    const container = await build("agent", "Containerfile", ROOT);
    expect(await buildah("run", "--isolation=chroot", container, "gossip", "--help")).toContain(
      "agent",
    );
    const keys = `GOSSIP_KEYS=${Buffer.alloc(32, 1).toString("base64")}`;
    await using agent = await start(container, "GOSSIP_ADVERTISE=127.0.0.1:7946", keys);
    await expect.poll(() => agent.stdout + agent.stderr).toContain("127.0.0.1:7946");
    await terminate(agent.pid);
    expect(await agent.ended).toMatchObject({ code: 0 });
  });
});
