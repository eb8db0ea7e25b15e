// Checks that the paths, ports, flags, settings and timeouts in the files of deploy/ match the code.

import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { parse, parseAllDocuments } from "yaml";
import { DEFAULT_GRACE_PERIOD_MS } from "../../src/peer/shutdown-deadlines.js";
import { gossip } from "../support/command.js";
import { testFolder } from "../support/folder.js";
import { read } from "../support/markdown.js";
import { ROOT } from "./packages.js";

const packageJson = JSON.parse(read("package.json"));

/** Returns the settings that an agent resolves from these arguments. Fails the test if the agent rejects them. */
async function settingsOf(argv: readonly string[], setup = {}) {
  const { code, stdout, stderr } = await gossip([...argv, "--check", "--json"], setup);
  expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
  return JSON.parse(stdout);
}

describe("deploy/gossip-agent.service", () => {
  const unit = read("deploy/gossip-agent.service");
  const settingIn = (key: string): string => new RegExp(`^${key}=(.*)$`, "m").exec(unit)?.[1] ?? "";

  const [command, ...words] = settingIn("ExecStart").split(" ");
  const argvWith = (settings: string): string[] => {
    const config = join(testFolder(), "unit.yaml");
    writeFileSync(config, settings);
    return words.map((word) => (word === "/etc/gossip/gossip.yaml" ? config : word));
  };

  test("the systemd unit starts the agent with valid flags", async () => {
    expect(command).toBe("/usr/local/bin/gossip");
    expect(await settingsOf(argvWith("name: a\n"))).toMatchObject({ name: { value: "a" } });
  });

  test("the systemd unit does not restart an agent that exited because of a typo in its settings", {
    tags: "slow",
  }, async () => {
    const { code, stderr } = await gossip(argvWith("sedes: [127.0.0.1:1]\n"));
    expect(stderr).toContain("sedes");
    expect(settingIn("RestartPreventExitStatus")).toBe(String(code));
    // RestartPreventExitStatus applies only to ExecStart, so the unit must not have an ExecStartPre.
    expect(settingIn("ExecStartPre")).toBe("");
  });

  test("the systemd unit restarts an agent killed by SIGHUP, which happens when a reload arrives before the agent has installed its signal handler", () => {
    expect(settingIn("RestartForceExitStatus")).toBe("SIGHUP");
  });

  test("the systemd unit's state directory and credential names match those in the manual", () => {
    const manual = read("docs/operate/platforms.md");
    expect(manual).toContain(`dataDir: /var/lib/${settingIn("StateDirectory")}\``);
    const names = Array.from(unit.matchAll(/^LoadCredential=(.*)$/gm), ([, name]) => name);
    expect(names).toContain("gossip.key");
    for (const name of names) expect(manual).toContain(`\`${name}\``);
  });

  test("the systemd unit tells the agent its stop timeout, reloads with SIGHUP, and restarts on failure without a rate limit", () => {
    expect(settingIn("Environment")).toContain(`GRACE_PERIOD=${settingIn("TimeoutStopSec")}`);
    expect(settingIn("ExecReload")).toBe("/bin/kill -HUP $MAINPID");
    expect(settingIn("Restart")).toBe("on-failure");
    // Without this setting, systemd would stop restarting the agent after five starts in ten seconds.
    expect(settingIn("StartLimitIntervalSec")).toBe("0");
  });

  test("the systemd unit passes `systemd-analyze verify`, if that tool is installed", () => {
    const path = join(testFolder(), "gossip-agent.service");
    // Substitute node for gossip, which may not be installed on the test machine.
    writeFileSync(path, unit.replaceAll("/usr/local/bin/gossip", process.execPath));
    const { error, status, stderr } = spawnSync("systemd-analyze", ["verify", path]);
    const isMissing = error !== undefined && "code" in error && error.code === "ENOENT";
    const complaints = isMissing
      ? []
      : String(stderr)
          .split("\n")
          .filter((line) => line.includes("gossip-agent"));
    expect(complaints).toEqual([]);
    expect(isMissing ? 0 : status).toBe(0);
  });
});

test("every Prometheus alert in deploy/alerts.yaml has a promtool test in alert-tests.yaml", () => {
  const namesIn = (path: string, pattern: RegExp) =>
    new Set(Array.from(read(path).matchAll(pattern), ([, name]) => name));
  expect(namesIn("test/files/alert-tests.yaml", /alertname="(\w+)"/g)).toEqual(
    namesIn("deploy/alerts.yaml", /alert: (\w+)/g),
  );
});

describe("deploy/Containerfile", () => {
  const lines = read("deploy/Containerfile").split("\n");
  const argumentsOf = (instruction: string): string[] => {
    const found = lines.filter((line) => line.startsWith(`${instruction} `));
    return found.map((line) => line.slice(instruction.length + 1));
  };

  test("the agent's Containerfile uses a version of Node.js that the package supports", () => {
    const least = Number(/\d+/.exec(packageJson.engines.node)?.[0]);
    const images = argumentsOf("FROM").map((image) => Number(/node:(\d+)/.exec(image)?.[1]));
    expect(images.length).toBe(2);
    for (const version of images) expect(version).toBeGreaterThanOrEqual(least);
  });

  test("the agent's Containerfile runs the CLI directly as the entry point, so that the CLI receives signals", () => {
    const entry = ["node", `/app/${packageJson.bin.gossip}`];
    expect(argumentsOf("ENTRYPOINT")).toEqual([JSON.stringify(entry).replace(",", ", ")]);
    expect(argumentsOf("CMD")).toEqual(['["agent"]']);
    expect(argumentsOf("RUN")).toContain("npm run build && npm prune --omit=dev --ignore-scripts");
  });

  test("the agent's Containerfile configures the agent to listen on all interfaces at the exposed port", () => {
    const run = argumentsOf("RUN").join("\n");
    const [, settings = "", path] = /echo "(.*)" > (\S+)/.exec(run) ?? [];
    expect(argumentsOf("ENV")).toContain(`GOSSIP_CONFIG=${path}`);
    expect(settings).toBe(`listen: 0.0.0.0:${argumentsOf("EXPOSE")}`);
  });

  test("the agent's Containerfile copies only files that exist, and .dockerignore does not exclude the files that the build needs", () => {
    const fromHere = argumentsOf("COPY").filter((line) => !line.startsWith("--from"));
    const copied = fromHere
      .flatMap((line) => line.split(" ").slice(0, -1))
      .filter((path) => path !== ".");
    for (const path of copied) expect(existsSync(join(ROOT, path)), path).toBe(true);
    const ignored = read(".dockerignore")
      .split("\n")
      .filter((line) => line !== "" && !line.startsWith("#"));
    const tracked = execFileSync("git", ["ls-files"], { cwd: ROOT, encoding: "utf8" }).split("\n");
    const sent = new Set(tracked.filter((path) => !ignored.includes(path.split("/")[0] ?? "")));
    const needed = [
      "LICENSE",
      ...copied,
      "tsconfig.base.json",
      "src/tsconfig.json",
      "src/agent/cli/main.ts",
      "dashboard/main.tsx",
    ];
    expect(needed.filter((path) => !sent.has(path))).toEqual([]);
  });
});

describe("deploy/kubernetes.yaml", () => {
  const documents = parseAllDocuments(read("deploy/kubernetes.yaml"));
  const manifests = documents.map((document) => document.toJS());
  const find = (kind: string) => manifests.find((manifest) => manifest.kind === kind);
  const deployment = find("Deployment").spec;
  const { template } = deployment;
  const [container] = template.spec.containers;
  const ports = Object.fromEntries(container.ports.map((port) => [port.name, port.containerPort]));

  test("deploy/kubernetes.yaml parses as YAML without errors", () => {
    expect(documents.flatMap(({ errors }) => errors)).toEqual([]);
  });

  test("deploy/kubernetes.yaml starts the agent with valid settings, on the ports that the manifest declares", async () => {
    const config = join(testFolder(), "gossip.yaml");
    const keys = join(testFolder(), "keys");
    writeFileSync(keys, Buffer.alloc(32, 1).toString("base64"), { mode: 0o440 });
    const mounted = `${container.volumeMounts[1].mountPath}/keys`;
    writeFileSync(config, find("ConfigMap").data["gossip.yaml"].replace(mounted, keys));
    const [mount] = container.volumeMounts;
    const env = Object.fromEntries(
      container.env.flatMap(({ name, value }) => {
        const text = value?.replace("$(POD_IP)", "10.1.2.3").replace("$(POD_NAME)", "gossip-1");
        return text === undefined ? [] : [[name, text]];
      }),
    );
    expect(env.GOSSIP_CONFIG).toBe(`${mount.mountPath}/gossip.yaml`);
    env.GOSSIP_CONFIG = config;
    const service = find("Service");
    expect(await settingsOf(container.args, { env })).toMatchObject({
      listen: { value: `0.0.0.0:${ports["peer"]}` },
      advertise: { value: `10.1.2.3:${ports["peer"]}` },
      name: { value: "gossip-1" },
      seeds: {
        value: [`${service.metadata.name}:${ports["peer"]}`, "k8s://app.kubernetes.io/name=gossip"],
      },
      admin: { value: `0.0.0.0:${ports["admin"]}` },
      readOnly: { value: true },
    });
  });

  test("deploy/kubernetes.yaml points its probes and metrics scraping at the agent's ports, and its grace period is the default of the agent", () => {
    expect(container.readinessProbe.grpc.port).toBe(ports["admin"]);
    expect(ports[container.livenessProbe.tcpSocket.port]).toBe(ports["peer"]);
    expect(template.metadata.annotations["prometheus.io/port"]).toBe(String(ports["admin"]));
    expect(template.spec.terminationGracePeriodSeconds * 1_000).toBe(DEFAULT_GRACE_PERIOD_MS);
  });

  test("deploy/kubernetes.yaml has consistent names, labels and selectors across its resources", () => {
    const service = find("Service").spec;
    expect(service?.["selector"]).toEqual(template.metadata.labels);
    expect(deployment.selector.matchLabels).toEqual(template.metadata.labels);
    expect(service?.["clusterIP"]).toBe("None");
    // Without this setting, pods that are not ready yet could not find each other through DNS.
    expect(service?.["publishNotReadyAddresses"]).toBe(true);
    expect(deployment.replicas).toBeGreaterThan(1);
    const [port] = (service?.["ports"] ?? []) as { port: number; targetPort: string }[];
    expect([port?.port, ports[port?.targetPort ?? ""]]).toEqual([ports["peer"], ports["peer"]]);
    const [volume] = template.spec.volumes;
    expect(volume?.configMap.name).toBe(find("ConfigMap").metadata.name);
    expect(container.volumeMounts[0]?.name).toBe(volume?.name);
    expect(template.spec.securityContext.fsGroup).toBeDefined();
    expect(template.spec.volumes[1].secret.defaultMode).toBe(0o440);
    expect(container.image).toBe(`gossip:${packageJson.version}`);
  });
});

test("deploy/kubernetes-stores.yaml keeps the example shop's stores on a volume, and gives a stopping agent enough time to hand over its shards", {
  tags: "slow",
}, async () => {
  // Use forward slashes in a Windows path, because a backslash would be an escape character in YAML.
  const folder = testFolder().replaceAll("\\", "/");
  const text = read("deploy/kubernetes-stores.yaml").replace(/\/etc\/gossip[\w-]*|\/data/g, folder);
  const objects = parseAllDocuments(text).map((each) => each.toJS());
  const [service, { data }, { spec }] = ["Service", "ConfigMap", "StatefulSet"].map((wanted) =>
    objects.find(({ kind }) => kind === wanted),
  );
  const {
    containers: [container],
    terminationGracePeriodSeconds,
  } = spec.template.spec;
  const secret = Buffer.from(crypto.getRandomValues(new Uint8Array(32))).toString("base64");
  for (const [name, content] of Object.entries({ ...data, keys: secret, token: secret }))
    writeFileSync(join(folder, name), String(content), { mode: 0o440 });
  const env = Object.fromEntries(
    container.env.map(({ name, value = "10.1.2.3" }) => [name, value]),
  );
  // A command with --join gets the pod's variables, but not the agent's arguments.
  expect(await settingsOf(["agent"], { env })).toMatchObject({
    keysFile: { value: `${folder}/keys` },
    seeds: { value: [`${service.metadata.name}:7946`] },
    dataDir: { value: `${folder}/gossip` },
    arbiter: { value: "kubernetes" },
    gracePeriod: { value: terminationGracePeriodSeconds * 1_000 },
    stores: { value: { sessions: { maxBytes: 2 ** 28 }, "rate-limits": {}, cache: {} } },
  });
  expect(container.volumeMounts.at(-1).name).toBe(spec.volumeClaimTemplates[0].metadata.name);
  expect(service.spec.selector).toEqual(spec.template.metadata.labels);
  expect(container.image).toBe(`gossip:${packageJson.version}`);
});

test("deploy/Containerfile.app starts node without npm or a shell, and not as root", () => {
  const lines = read("deploy/Containerfile.app").trim().split("\n");
  const [instruction, command] = lines.at(-1).split(/ (.*)/);
  expect([instruction, JSON.parse(command)[0]]).toEqual(["CMD", "node"]);
  expect(lines).toEqual(expect.arrayContaining(["ENV NODE_ENV=production", "USER node"]));
});

test("deploy/compose.yaml makes the agents, not the example shop, hold the session store, and gives each agent its own volume", {
  tags: "slow",
}, async () => {
  const { services, configs, volumes } = parse(read("deploy/compose.yaml"), { merge: true });
  const { shop, ...agents } = services;
  const key = Buffer.alloc(32, 1).toString("base64");
  // Compose passes a variable without a value through from its own environment.
  for (const { environment } of Object.values(services)) expect(environment.GOSSIP_KEYS).toBeNull();
  const config = join(testFolder(), "gossip.yaml");
  writeFileSync(config, configs.agent.content.replace("/data", testFolder().replaceAll("\\", "/")));
  expect(shop.environment.HOLD_STORES).toBe("false");
  expect(Object.keys(volumes)).toEqual(Object.keys(agents));
  expect(configs.agent.content).toContain("dataDir: /data/");
  expect(read("deploy/Containerfile")).toContain("install -d -o node -g node /data\n");
  for (const [name, agent] of Object.entries(agents)) {
    expect(agent.volumes).toEqual([`${name}:/data`]);
    expect(agent.configs).toEqual([{ source: "agent", target: agent.environment.GOSSIP_CONFIG }]);
    // Set GOSSIP_ADVERTISE, because otherwise the agent would try to detect its address from the test machine's network
    // interfaces.
    const env = {
      ...agent.environment,
      GOSSIP_KEYS: key,
      GOSSIP_CONFIG: config,
      GOSSIP_ADVERTISE: "10.1.2.3:7946",
    };
    expect(await settingsOf(["agent"], { env })).toMatchObject({
      cluster: { value: shop.environment.GOSSIP_CLUSTER },
      seeds: { value: Object.keys(agents).map((each) => `${each}:7946`) },
      stores: { value: { sessions: {}, "rate-limits": {}, cache: {} } },
    });
    expect(agent.environment.GOSSIP_SEEDS).toBe(shop.environment.GOSSIP_SEEDS);
    expect(agent.environment.GOSSIP_GRACE_PERIOD).toBe(agent.stop_grace_period);
  }
});

describe("the Kubernetes manifests", () => {
  const [SHOP, STORES] = ["examples/shop/kubernetes.yaml", "deploy/kubernetes-stores.yaml"];
  const manifestsOf = (path: string) => parseAllDocuments(read(path)).map((each) => each.toJS());
  const podOf = (path: string) =>
    manifestsOf(path).find(({ spec }) => spec?.template).spec.template;

  test.each([
    ["deploy/kubernetes.yaml", []],
    [STORES, [SHOP]],
    [SHOP, [STORES]],
  ])(
    "the NetworkPolicy in %s opens the gossip port only to pods of the gossip cluster, and the other container ports to everyone",
    (path, others) => {
      const { metadata, spec } = podOf(path);
      const policy = manifestsOf(path).find(({ kind }) => kind === "NetworkPolicy").spec;
      const from = [path, ...others].map((each) => ({
        podSelector: { matchLabels: podOf(each).metadata.labels },
      }));
      const ports = spec.containers[0].ports
        .map(({ containerPort }) => ({ port: containerPort }))
        .filter(({ port }) => port !== 7946);
      expect(policy).toEqual({
        podSelector: { matchLabels: metadata.labels },
        policyTypes: ["Ingress"],
        ingress: [{ ports: [{ port: 7946 }], from }, { ports }],
      });
    },
  );

  test("the example shop's Kubernetes manifest has a readiness probe, a preStop delay of at least 5 s, and states the grace period that is left after that delay", () => {
    const { containers, terminationGracePeriodSeconds } = podOf(SHOP).spec;
    const [{ lifecycle, readinessProbe, env }] = containers;
    const [command, seconds] = lifecycle.preStop.exec.command;
    expect([command, readinessProbe.tcpSocket.port]).toEqual(["sleep", "http"]);
    expect(Number(seconds)).toBeGreaterThanOrEqual(5);
    const leftSeconds = terminationGracePeriodSeconds - Number(seconds);
    expect(leftSeconds).toBeGreaterThanOrEqual(30);
    expect(env).toContainEqual({ name: "GOSSIP_GRACE_PERIOD", value: `${leftSeconds}s` });
  });
});
