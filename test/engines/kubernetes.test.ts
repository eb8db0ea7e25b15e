import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { kubernetesLease } from "gossip/kubernetes";
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { KubernetesClient } from "../../src/transport/kubernetes-client.js";
import { TestAuthority } from "../support/certificates.js";
import { eventually } from "../support/eventually.js";
import { KubernetesServer } from "./support/kubernetes-server.js";
import { startSingleton, testLeaseStore } from "./support/lease-suite.js";

let server: KubernetesServer;
beforeAll(async () => {
  server = await KubernetesServer.start();
});
afterAll(() => server?.stop());

describe("the Kubernetes API client", () => {
  const rules = [{ apiGroups: [""], resources: ["pods"], verbs: ["list"] }];
  const list = { api: "api/v1", resource: "pods", permission: '"list" on pods' };

  test("the Kubernetes client finds the API server through the pod's environment variables, and picks up a rotated token", async () => {
    const { serviceAccountDir } = await server.namespace("tokens", rules);
    vi.stubEnv("KUBERNETES_SERVICE_HOST", "127.0.0.1");
    vi.stubEnv("KUBERNETES_SERVICE_PORT", new URL(server.url).port);
    onTestFinished(() => void vi.unstubAllEnvs());
    const client = new KubernetesClient({ serviceAccountDir });
    expect(await client.call(list)).toMatchObject({ kind: "PodList" });
    writeFileSync(join(serviceAccountDir, "token"), "expired");
    await expect(client.call(list)).rejects.toThrow(/answered 401.*Check the token/);
    await server.renewToken("tokens");
    expect(await client.call(list)).toMatchObject({ kind: "PodList" });
  });

  test("the Kubernetes client's error names the missing permission when the API server answers 403", async () => {
    const client = new KubernetesClient(await server.namespace("forbidden", []));
    await expect(client.call(list)).rejects.toThrow(
      /403.*Role in the namespace forbidden that allows "list" on pods/,
    );
  });

  test("the Kubernetes client rejects a server certificate that the service account's CA did not sign", async () => {
    const options = await server.namespace("untrusted", rules);
    writeFileSync(
      join(options.serviceAccountDir, "ca.crt"),
      (await TestAuthority.make()).keys.cert,
    );
    await expect(new KubernetesClient(options).call(list)).rejects.toThrow(/reached.*certificate/);
  });

  test("the Kubernetes client aborts a call to a hanging API server when the call's timeout expires or its signal aborts", async () => {
    const client = new KubernetesClient(await server.namespace("hanging", rules));
    server.hang();
    onTestFinished(() => server.resume());
    await expect(client.call({ ...list, timeoutMs: 100 })).rejects.toMatchObject({
      code: "CALL_TIMEOUT",
    });
    await expect(client.call({ ...list, signal: AbortSignal.timeout(100) })).rejects.toMatchObject({
      name: "TimeoutError",
    });
  });
});

describe("kubernetesLease", () => {
  const rules = [
    {
      apiGroups: ["coordination.k8s.io"],
      resources: ["leases"],
      verbs: ["get", "create", "update"],
    },
  ];
  let account: { server: string; serviceAccountDir: string };
  beforeAll(async () => {
    account = await server.namespace("leases", rules);
  });

  testLeaseStore(() => ({
    server,
    lease: kubernetesLease(account),
    store: { kubernetes: account },
  }));

  test("a singleton with `kubernetesLease` reports a missing RBAC rule, and runs after the permission is granted", async () => {
    const lease = kubernetesLease({
      ...(await server.namespace("unbound", [])),
      durationMs: 2_000,
    });
    const { tokens, errors } = await startSingleton(lease);
    await eventually(() => expect(errors.join()).toMatch(/403.*"create" and "update" on leases/));
    expect(tokens).toEqual([]);
    await server.allow("unbound", rules);
    await eventually(() => expect(tokens).not.toEqual([]));
    const path = "/apis/coordination.k8s.io/v1/namespaces/unbound/leases/gossip-job";
    expect((await server.admin("GET", path)).spec.leaseDurationSeconds).toBe(2);
  });

  test("`kubernetesLease` continues the fencing token sequence of a Lease object that another program created", async () => {
    await server.admin("POST", "/apis/coordination.k8s.io/v1/namespaces/leases/leases", {
      metadata: { name: "shop-job" },
      spec: { holderIdentity: "other", leaseDurationSeconds: 1, leaseTransitions: 41 },
    });
    const { tokens } = await startSingleton(kubernetesLease({ ...account, prefix: "shop-" }));
    await eventually(() => expect(tokens).toEqual([42]));
  });

  const leases = "/apis/coordination.k8s.io/v1/namespaces/leases/leases";
  const record = { holder: "a", token: 1, durationMs: 1_000 };
  const { signal } = new AbortController();

  test("a `kubernetesLease` write preserves the labels, annotations and other fields that other programs set on the Lease object", async () => {
    const metadata = {
      name: "gossip-shared",
      labels: { team: "shop" },
      annotations: { note: "keep" },
      finalizers: ["example.com/keep"],
      ownerReferences: [{ apiVersion: "v1", kind: "ConfigMap", name: "shop", uid: "1" }],
    };
    const spec = { acquireTime: "2020-01-01T00:00:00.000000Z" };
    const created = await server.admin("POST", leases, { metadata, spec });
    await kubernetesLease(account).write(
      "shared",
      record,
      created.metadata.resourceVersion,
      signal,
    );
    expect(await server.admin("GET", `${leases}/gossip-shared`)).toMatchObject({
      metadata,
      spec: { ...spec, holderIdentity: "a" },
    });
  });

  test.each([
    ["deleted", "GET"],
    ["deleted", "PUT"],
    ["replaced", "GET"],
    ["replaced", "PUT"],
  ])(
    "a `kubernetesLease` write reports a conflict if the Lease object is %s just before the write's %s request",
    async (change, method) => {
      const lease = kubernetesLease(account);
      const name = `${change}-${method.toLowerCase()}`;
      const revision = await lease.write(name, record, undefined, signal);
      const { call } = KubernetesClient.prototype;
      const spy = vi.spyOn(KubernetesClient.prototype, "call");
      onTestFinished(() => spy.mockRestore());
      spy.mockImplementation(async function (this: KubernetesClient, each) {
        if ((each.method ?? "GET") === method) {
          spy.mockRestore();
          await server.admin("DELETE", `${leases}/gossip-${name}`);
          if (change === "replaced")
            await server.admin("POST", leases, { metadata: { name: `gossip-${name}` } });
        }
        return await call.call(this, each);
      });
      expect(await lease.write(name, record, revision, signal)).toBeUndefined();
      expect((await lease.read(name, signal))?.holder).toBe(change === "replaced" ? "" : undefined);
    },
  );
});
