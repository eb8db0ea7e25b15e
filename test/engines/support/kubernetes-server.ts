// A real Kubernetes API server with its etcd, on loopback. It has no kubelet and no controllers.

import { generateKeyPairSync, randomUUID } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:https";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { fileURLToPath } from "node:url";
import { Agent, request } from "undici";
import { onTestFinished } from "vitest";
import { type Child, start } from "../../support/child.js";
import { eventually } from "../../support/eventually.js";
import { freePorts } from "../../support/hosts.js";

const INSTALL = "micromamba create -y -p ./.cache/kubernetes -c conda-forge kubernetes-server etcd";
const INSTALLED = fileURLToPath(new URL("../../../.cache/kubernetes/bin", import.meta.url));
const START_BOUND_MS = 150_000;

/** An RBAC rule of a Kubernetes Role. */
export interface Rule {
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  readonly verbs: readonly string[];
}

function program(name: string): string {
  const folders = [INSTALLED, ...(process.env.PATH ?? "").split(delimiter)];
  const path = folders.map((folder) => join(folder, name)).find((each) => existsSync(each));
  if (path === undefined) throw new Error(`${name} is not installed. Run: ${INSTALL}`);
  return path;
}

export class KubernetesServer {
  /** The API server's URL, to pass as the `server` option. */
  readonly url: string;
  readonly #folder = mkdtempSync(join(tmpdir(), "gossip-kubernetes-"));
  readonly #adminToken = randomUUID();
  readonly #etcd: Child;
  readonly #flags: string[];
  #apiServer: Child | undefined;

  /** Starts etcd and the API server. This takes about 10 s, so share one server among the tests of a file. */
  static async start(): Promise<KubernetesServer> {
    const server = new KubernetesServer(await freePorts(3));
    try {
      await server.restart();
    } catch (error) {
      await server.stop();
      throw error;
    }
    return server;
  }

  private constructor([port, etcdPort, etcdPeerPort]: readonly number[]) {
    this.url = `https://127.0.0.1:${port}`;
    const [key, tokens] = [join(this.#folder, "accounts.key"), join(this.#folder, "tokens.csv")];
    const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
    writeFileSync(key, privateKey.export({ type: "sec1", format: "pem" }));
    writeFileSync(tokens, `${this.#adminToken},admin,admin,system:masters\n`);
    const [etcd, etcdPeer] = [etcdPort, etcdPeerPort].map((each) => `http://127.0.0.1:${each}`);
    this.#etcd = start(program("etcd"), [
      `--data-dir=${join(this.#folder, "etcd")}`,
      `--listen-client-urls=${etcd}`,
      `--advertise-client-urls=${etcd}`,
      `--listen-peer-urls=${etcdPeer}`,
      `--initial-advertise-peer-urls=${etcdPeer}`,
      `--initial-cluster=default=${etcdPeer}`,
      "--unsafe-no-fsync",
    ]);
    this.#flags = [
      `--etcd-servers=${etcd}`,
      `--cert-dir=${this.#folder}`,
      `--secure-port=${port}`,
      "--bind-address=127.0.0.1",
      "--advertise-address=127.0.0.1",
      "--endpoint-reconciler-type=none",
      "--service-cluster-ip-range=10.96.0.0/24",
      "--service-account-issuer=https://kubernetes.default.svc",
      `--service-account-key-file=${key}`,
      `--service-account-signing-key-file=${key}`,
      `--token-auth-file=${tokens}`,
      "--authorization-mode=RBAC",
    ];
  }

  /** Kills the API server, starts it on the same port with the same data, and waits until it is ready. */
  async restart(): Promise<void> {
    await this.#apiServer?.stop();
    const apiServer = start(program("kube-apiserver"), this.#flags);
    this.#apiServer = apiServer;
    await eventually(async () => {
      if (!apiServer.hasEnded && !this.#etcd.hasEnded) await this.admin("GET", "/readyz");
    }, START_BOUND_MS);
    for (const child of [this.#etcd, apiServer])
      if (child.hasEnded) throw new Error(`${child.process.spawnfile} ended:\n${child.stderr}`);
  }

  /** Suspends the API server. Connections are still accepted, but get no answer until `resume` is called. */
  hang(): void {
    this.#apiServer?.kill("SIGSTOP");
  }

  resume(): void {
    this.#apiServer?.kill("SIGCONT");
  }

  async stop(): Promise<void> {
    await Promise.all([this.#apiServer?.stop(), this.#etcd.stop()]);
    rmSync(this.#folder, { recursive: true, force: true });
  }

  /** Calls the API as an administrator, and throws if the call fails. A PATCH is sent as a merge patch. */
  async admin(method: "GET" | "POST" | "PUT" | "PATCH" | "DELETE", path: string, body?: object) {
    const dispatcher = new Agent({ connect: { ca: this.#certificate() } });
    try {
      const response = await request(this.url + path, {
        method,
        dispatcher,
        body: body === undefined ? null : JSON.stringify(body),
        headers: {
          authorization: `Bearer ${this.#adminToken}`,
          "content-type": method === "PATCH" ? "application/merge-patch+json" : "application/json",
        },
      });
      const text = await response.body.text();
      if (response.statusCode >= 300) throw new Error(`${method} ${path}: ${text}`);
      return text.startsWith("{") ? JSON.parse(text) : text;
    } finally {
      await dispatcher.destroy();
    }
  }

  /**
   * Starts a proxy that forwards GET requests to the API server, and returns the proxy's URL. The proxy calls
   * `onAnswer` before it sends each response, and stops when the test ends.
   */
  async proxy(onAnswer: (response, bytes: number) => void): Promise<string> {
    const [cert, key] = [this.#certificate(), readFileSync(join(this.#folder, "apiserver.key"))];
    const dispatcher = new Agent({ connect: { ca: cert } });
    const [port] = await freePorts(1);
    const proxy = createServer({ cert, key }, async ({ url, headers }, response) => {
      const answer = await request(this.url + url, { dispatcher, headers });
      const body = await answer.body.bytes();
      response.setHeader("content-encoding", answer.headers["content-encoding"] ?? "identity");
      onAnswer(response, body.length);
      response.end(body);
    }).listen(port, "127.0.0.1");
    onTestFinished(() => proxy.close().closeAllConnections());
    return `https://127.0.0.1:${port}`;
  }

  /**
   * Creates a namespace, and grants `rules` to its `default` service account. Returns the options for a client that
   * uses this account.
   */
  async namespace(namespace: string, rules: readonly Rule[]) {
    await this.admin("POST", "/api/v1/namespaces", { metadata: { name: namespace } });
    const serviceAccountDir = join(this.#folder, namespace);
    mkdirSync(serviceAccountDir);
    writeFileSync(join(serviceAccountDir, "ca.crt"), this.#certificate());
    writeFileSync(join(serviceAccountDir, "namespace"), namespace);
    await this.#addAccount(namespace);
    if (rules.length > 0) await this.allow(namespace, rules);
    return { server: this.url, serviceAccountDir };
  }

  /** Grants `rules` to the namespace's service account, and waits until they take effect. */
  async allow(namespace: string, rules: readonly Rule[]): Promise<void> {
    const rbac = `/apis/rbac.authorization.k8s.io/v1/namespaces/${namespace}`;
    const metadata = { name: randomUUID() };
    await this.admin("POST", `${rbac}/roles`, { metadata, rules });
    await this.admin("POST", `${rbac}/rolebindings`, {
      metadata,
      roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "Role", ...metadata },
      subjects: [{ kind: "ServiceAccount", name: "default", namespace }],
    });
    const [{ apiGroups, resources, verbs }] = rules as [Rule];
    const spec = {
      user: `system:serviceaccount:${namespace}:default`,
      resourceAttributes: {
        namespace,
        group: apiGroups[0],
        resource: resources[0],
        verb: verbs[0],
      },
    };
    await eventually(async () => {
      const reviews = "/apis/authorization.k8s.io/v1/subjectaccessreviews";
      const { status } = await this.admin("POST", reviews, { spec });
      if (!status.allowed) throw new Error("the Role is not in force");
    });
  }

  /** Writes a new token into the service account's folder, as the kubelet does. */
  async renewToken(namespace: string): Promise<void> {
    const path = `/api/v1/namespaces/${namespace}/serviceaccounts/default/token`;
    const { status } = await this.admin("POST", path, { spec: {} });
    writeFileSync(join(this.#folder, namespace, "token"), status.token);
  }

  async #addAccount(namespace: string): Promise<void> {
    const accounts = `/api/v1/namespaces/${namespace}/serviceaccounts`;
    await this.admin("POST", accounts, { metadata: { name: "default" } });
    await this.renewToken(namespace);
  }

  #certificate(): string {
    return readFileSync(join(this.#folder, "apiserver.crt"), "utf8");
  }
}
