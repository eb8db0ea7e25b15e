// Tests the option validation of the Kubernetes and PostgreSQL lease adapters. test/engines runs the adapters against
// real servers.

import { kubernetesLease } from "gossip/kubernetes";
import { postgresLease } from "gossip/postgres";
import { expect, onTestFinished, test, vi } from "vitest";
import { testFolder } from "../../support/folder.js";
import { unusedAddress } from "../../support/hosts.js";

const pool = { connect: () => Promise.reject(new Error("unused")) };

test.each([
  [{ table: 'x"; drop table y' }, "table must be"],
  [{ durationMs: 5 }, "durationMs is 5"],
])("postgresLease rejects the options %j", (options, message) => {
  expect(() => postgresLease(pool, options)).toThrow(message);
});

test.each([
  [{ prefix: "Shop/" }, "prefix must be"],
  [{ namespace: "../x" }, "namespace must be"],
  [{ server: "http://127.0.0.1:1" }, "server must be"],
  [{ durationMs: 1.5 }, "durationMs is 1.5"],
  [{ server: undefined }, "not in a pod"],
])("kubernetesLease rejects the options %j", (options, message) => {
  vi.stubEnv("KUBERNETES_SERVICE_HOST", "");
  onTestFinished(() => void vi.unstubAllEnvs());
  const own = { server: "https://127.0.0.1:1", serviceAccountDir: testFolder() };
  expect(() => kubernetesLease({ ...own, ...options })).toThrow(message);
});

test("kubernetesLease fails with an error that mentions automountServiceAccountToken if the pod has no token", async () => {
  const server = `https://${await unusedAddress()}`;
  const lease = kubernetesLease({ server, serviceAccountDir: testFolder() });
  await expect(lease.read("job", new AbortController().signal)).rejects.toThrow(
    "automountServiceAccountToken",
  );
});
