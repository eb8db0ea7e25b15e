import { createServer } from "node:net";
import { kubernetesPods, optionsFromEnv, type Peer } from "gossip";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { parseAllDocuments } from "yaml";
import { eventually } from "../support/eventually.js";
import { freePorts } from "../support/hosts.js";
import { read } from "../support/markdown.js";
import { expectAllSeeAll, startPeer } from "../support/peers.js";
import { seededRandom } from "../support/seeded-random.js";
import { KubernetesServer } from "./support/kubernetes-server.js";

const MANIFESTS = parseAllDocuments(read("deploy/kubernetes.yaml")).map((each) => each.toJS());
const { rules } = MANIFESTS.find(({ kind }) => kind === "Role");
const { signal } = new AbortController();

let server: KubernetesServer;
beforeAll(async () => {
  server = await KubernetesServer.start();
});
afterAll(() => server?.stop());

async function addPod(namespace: string, name: string, status: object, app = "shop") {
  const pods = `/api/v1/namespaces/${namespace}/pods`;
  const spec = { containers: [{ name: "app", image: "shop" }] };
  await server.admin("POST", pods, { metadata: { name, labels: { app } }, spec });
  await server.admin("PATCH", `${pods}/${name}/status`, { status });
}

test("the Kubernetes API server accepts the repository's three manifest files under strict field validation", async () => {
  await server.namespace("shop", rules);
  const paths = [
    "examples/shop/kubernetes.yaml",
    "deploy/kubernetes-stores.yaml",
    "deploy/kubernetes.yaml",
  ];
  for (const document of paths.flatMap((path) => parseAllDocuments(read(path)))) {
    const { apiVersion, kind } = document.toJS();
    const group = apiVersion === "v1" ? "/api/v1" : `/apis/${apiVersion}`;
    const resource = `${kind.toLowerCase().replace(/y$/, "ie")}s`;
    const path = `${group}/namespaces/shop/${resource}?fieldValidation=Strict`;
    expect(await server.admin("POST", path, document.toJS())).toMatchObject({ kind });
  }
});

test("`kubernetesPods` lists pods that are not ready yet or are terminating, and omits pods that have failed or have no IP address", async () => {
  const options = await server.namespace("listed", rules);
  await addPod("listed", "starting", { phase: "Pending", podIP: "127.0.0.2" });
  await addPod("listed", "six", { phase: "Running", podIP: "::1" });
  await addPod("listed", "evicted", { phase: "Failed", podIP: "127.0.0.3" });
  await addPod("listed", "unscheduled", { phase: "Pending" });
  await addPod("listed", "leaving", { phase: "Running", podIP: "127.0.0.6" });
  const leaving = "/api/v1/namespaces/listed/pods/leaving";
  await server.admin("PATCH", leaving, { metadata: { finalizers: ["test/stay"] } });
  await server.admin("DELETE", leaving);
  await addPod("listed", "other", { phase: "Running", podIP: "127.0.0.4" }, "other");
  const source = kubernetesPods({ ...options, selector: "app in (shop, cart)", port: 7000 });
  await eventually(async () => {
    const listed = [...(await source(signal))].sort();
    expect(listed).toEqual(["127.0.0.2:7000", "127.0.0.6:7000", "[::1]:7000"]);
  });
  const podIPs = [{ ip: "::2" }, { ip: "127.0.0.5" }];
  await addPod("listed", "dual", { podIP: "::2", podIPs }, "dual");
  const dual = kubernetesPods({ ...options, selector: "app=dual" });
  await eventually(async () => expect(await dual(signal, "[::9]:1")).toEqual(["[::2]"]));
  expect(await dual(signal, "127.0.0.9:1")).toEqual(["127.0.0.5"]);
  const mistyped = kubernetesPods({ ...options, selector: "app=shpo" });
  await expect(mistyped(signal)).rejects.toThrow("check the selector");
});

test("a sole pod starts although a terminating pod does not answer", async () => {
  const options = await server.namespace("sole", rules);
  await addPod("sole", "new", { phase: "Running", podIP: "127.0.0.1" });
  await addPod("sole", "lost", { phase: "Running", podIP: "127.0.0.6" });
  const lost = "/api/v1/namespaces/sole/pods/lost";
  await server.admin("PATCH", lost, { metadata: { finalizers: ["test/stay"] } });
  await server.admin("DELETE", lost);
  const [port] = await freePorts(1);
  // The lost pod accepts connections and says nothing.
  const silent = createServer((socket) => socket.on("error", () => {}).resume()).listen(
    port,
    "127.0.0.6",
  );
  onTestFinished(() => void silent.close());
  const seeds = [kubernetesPods({ ...options, selector: "app=shop" })];
  const peer = await startPeer({ address: `127.0.0.1:${port}`, cluster: "shop", seeds });
  await peer.ready();
  expect(peer.seeds()[0].source.addresses).toContain(`127.0.0.6:${port}`);
});

test("`kubernetesPods` honours Retry-After, and one poll of the pod list transfers less than 1 kB per pod", async () => {
  const options = await server.namespace("polite", rules);
  for (let n = 1; n <= 20; n += 1) await addPod("polite", `p${n}`, { podIP: `127.0.0.${n}` });
  const [callsAtMs, sizes]: number[][] = [[], []];
  const url = await server.proxy((response, bytes) => {
    if (callsAtMs.push(performance.now()) === 1) response.writeHead(429, { "retry-after": "2" });
    sizes.push(bytes);
  });
  const source = kubernetesPods({ ...options, server: url, selector: "app=shop" });
  await eventually(async () => expect(await source(signal)).toHaveLength(20));
  expect(callsAtMs[1] - callsAtMs[0]).toBeGreaterThan(1_900);
  expect(sizes.at(-1)).toBeLessThan(20_000);
});

test("20 Kubernetes pods that start together form one cluster, and lose no member when the API server denies access, hangs or restarts", async () => {
  const options = await server.namespace("cold", rules);
  const [port] = await freePorts(1);
  const random = seededRandom(1);
  const order = Array.from({ length: 20 }, (_, index) => ({ index, at: random() }));
  const peers: Peer[] = [];
  for (const { index } of order.sort((a, b) => a.at - b.at)) {
    const podIP = `127.0.0.${index + 2}`;
    const GOSSIP_SEEDS = `k8s://app=shop?${new URLSearchParams(options)}`;
    const given = optionsFromEnv({
      GOSSIP_SEEDS,
      GOSSIP_LISTEN: `${podIP}:${port}`,
      GOSSIP_CLUSTER: "shop",
    });
    // Randomize the order of listing the pod and starting its peer, because a real kubelet may report a pod's address
    // before or after its process starts.
    const listed = addPod("cold", `shop-${index}`, { podIP });
    if (random() < 0.5) await listed;
    peers.push(await startPeer({ ...given, pingPeriodMs: 1_000 }));
    await listed;
  }
  const lastStartMs = performance.now();
  await eventually(() => expectAllSeeAll(peers));
  console.log(`one cluster ${Math.round(performance.now() - lastStartMs)} ms after the last start`);
  const seeds = [kubernetesPods({ ...options, selector: "app=shop" })];
  const removals: string[] = [];
  const watch = async (peer: Peer) => {
    for await (const { type } of peer.events()) if (/failed|left/.test(type)) removals.push(type);
  };
  for (const peer of peers) void watch(peer);

  await server.admin("DELETE", "/apis/rbac.authorization.k8s.io/v1/namespaces/cold/roles");
  await eventually(() => {
    const errors = peers.map((peer) => peer.seeds()[0].source?.error);
    expect(errors).toContainEqual(expect.stringMatching(/403.*"list" on pods/));
  }, 40_000);
  await server.allow("cold", rules);

  server.hang();
  onTestFinished(() => server.resume());
  const address = `127.0.0.100:${port}`;
  const late = await startPeer({ address, cluster: "shop", seeds, pingPeriodMs: 1_000 });
  await eventually(() => expect(late.seeds()[0].source?.error).toMatch(/did not answer within/));
  await server.restart();
  await eventually(() => expectAllSeeAll([...peers, late]));
  expect(removals).toEqual([]);
}, 120_000);
