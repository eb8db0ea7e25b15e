// The real programs of the cluster: etcd, the API server, the controller manager, the scheduler and CoreDNS.

import { spawn } from "node:child_process";
import { writeFileSync } from "node:fs";
import { ADMIN_TOKEN, CORE, isServed } from "./api.js";
import { logTo, until } from "./events.js";
import { API_ADDRESS, DNS_ADDRESS, SERVICE_RANGE } from "./network.js";
import { shell } from "./programs.js";

const START_BOUND_MS = 240_000;

const KUBECONFIG = {
  apiVersion: "v1",
  kind: "Config",
  clusters: [
    {
      name: "test",
      cluster: { server: `https://${API_ADDRESS}`, "certificate-authority": "ca.crt" },
    },
  ],
  users: [{ name: "admin", user: { token: ADMIN_TOKEN } }],
  contexts: [{ name: "test", context: { cluster: "test", user: "admin" } }],
  "current-context": "test",
};

/** DNS records have a TTL of 30 s and are cached as long, as with kubeadm. Names outside the cluster do not resolve. */
const COREFILE = `
cluster.local {
  bind ${DNS_ADDRESS}
  log
  cache 30
  kubernetes {
    kubeconfig kubeconfig
    ttl 30
  }
}
. {
  bind ${DNS_ADDRESS}
  template ANY ANY {
    rcode NXDOMAIN
  }
}
`;

export async function startControlPlane(): Promise<void> {
  writeFiles();
  start("etcd", ["--data-dir=etcd", "--unsafe-no-fsync"]);
  start("kube-apiserver", [
    "--etcd-servers=http://127.0.0.1:2379",
    `--bind-address=${API_ADDRESS}`,
    `--advertise-address=${API_ADDRESS}`,
    "--secure-port=443",
    "--tls-cert-file=ca.crt",
    "--tls-private-key-file=ca.key",
    "--token-auth-file=tokens.csv",
    "--authorization-mode=RBAC",
    "--endpoint-reconciler-type=none",
    `--service-cluster-ip-range=${SERVICE_RANGE}`,
    "--service-account-issuer=https://kubernetes.default.svc",
    "--service-account-key-file=ca.key",
    "--service-account-signing-key-file=ca.key",
    // This feature needs a later etcd than conda-forge's 3.4.
    "--feature-gates=WatchList=false",
  ]);
  await until("the API server", START_BOUND_MS, () => isServed("/readyz"));

  const clientFlags = ["--kubeconfig=kubeconfig", "--secure-port=0", "--leader-elect=false"];
  start("kube-controller-manager", [
    ...clientFlags,
    "--flex-volume-plugin-dir=flex",
    "--root-ca-file=ca.crt",
    "--service-account-private-key-file=ca.key",
  ]);
  start("kube-scheduler", clientFlags);
  start("coredns", ["-conf", "Corefile"]);
  await until("the controllers", START_BOUND_MS, () =>
    isServed(`${CORE}/configmaps/kube-root-ca.crt`),
  );
}

/** One self-signed certificate serves as the authority, the API server's certificate and the signer of tokens. */
function writeFiles(): void {
  shell(`openssl req -x509 -newkey rsa:2048 -nodes -keyout ca.key -out ca.crt \
    -subj /CN=kubernetes -addext subjectAltName=IP:${API_ADDRESS} 2>&1`);
  writeFileSync("tokens.csv", `${ADMIN_TOKEN},admin,admin,system:masters\n`);
  writeFileSync("kubeconfig", JSON.stringify(KUBECONFIG));
  writeFileSync("Corefile", COREFILE);
}

function start(program: string, args: readonly string[]): void {
  spawn(program, args, { stdio: logTo(program) }).on("exit", () => {
    throw new Error(`${program} has ended. See its log in ${process.env.LOGS}.`);
  });
}
