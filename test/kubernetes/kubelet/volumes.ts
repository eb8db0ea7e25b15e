// A pod's volumes, as folders. A persistent volume follows its pod to any node at once.

import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { api, CORE, watch } from "../cluster/api.js";
import { shell } from "../cluster/programs.js";

export interface Mount {
  readonly from: string;
  readonly to: string;
  readonly isReadOnly: boolean;
}

/** Creates a PersistentVolume for each claim, so that the scheduler accepts the claim's pod. */
export function provisionVolumes(): void {
  void watch(`${CORE}/persistentvolumeclaims`, ({ metadata: { name, namespace }, spec }) => {
    void api("POST", "/api/v1/persistentvolumes", {
      metadata: { name },
      spec: {
        accessModes: spec.accessModes,
        capacity: spec.resources.requests,
        claimRef: { name, namespace },
        hostPath: { path: "/unused" },
      },
    });
  });
}

export async function mountsOf(pod): Promise<Mount[]> {
  const mounts: Mount[] = [];
  for (const { name, mountPath, readOnly = false } of pod.spec.containers[0].volumeMounts ?? []) {
    const volume = pod.spec.volumes.find((each) => each.name === name);
    mounts.push({ from: await createFolder(pod, volume), to: mountPath, isReadOnly: readOnly });
  }
  return mounts;
}

/** A missing Secret reads as empty. */
export async function readSecret(name: string): Promise<Record<string, string>> {
  const { data = {} } = await api("GET", `${CORE}/secrets/${name}`);
  return Object.fromEntries(Object.entries(data).map(([key, base64]) => [key, atob(base64)]));
}

async function createFolder(pod, volume): Promise<string> {
  const claim = volume.persistentVolumeClaim?.claimName;
  const folder = resolve("volumes", claim ?? `${pod.metadata.uid}-${volume.name}`);
  mkdirSync(folder, { recursive: true });
  for (const [name, content] of Object.entries(await filesOf(pod, volume)))
    writeFileSync(join(folder, name), content, { mode: volume.secret?.defaultMode });
  shell(`
    chgrp -R ${pod.spec.securityContext?.fsGroup ?? 0} ${folder}
    chmod ${claim === undefined ? "2777" : "2775"} ${folder}
  `);
  return folder;
}

async function filesOf(pod, { configMap, secret, projected }): Promise<Record<string, string>> {
  if (configMap) return (await api("GET", `${CORE}/configmaps/${configMap.name}`)).data;
  if (secret) return await readSecret(secret.secretName);
  if (projected) return await serviceAccountFiles(pod);
  return {};
}

async function serviceAccountFiles({ metadata: { name, uid }, spec }) {
  const path = `${CORE}/serviceaccounts/${spec.serviceAccountName}/token`;
  const boundObjectRef = { kind: "Pod", name, uid };
  const { status } = await api("POST", path, { spec: { boundObjectRef } });
  // A pod that was deleted during its pull gets no token.
  const token = status.token ?? "";
  return { token, "ca.crt": readFileSync("ca.crt", "utf8"), namespace: "default" };
}
