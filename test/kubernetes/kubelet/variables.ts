// The environment variables that a kubelet gives a container.

import { api, CORE } from "../cluster/api.js";
import { readSecret } from "./volumes.js";

export async function variablesOf(pod, ip: string): Promise<Record<string, string>> {
  const { env = [], envFrom = [] } = pod.spec.containers[0];
  const fields = {
    "metadata.name": pod.metadata.name,
    "spec.nodeName": pod.spec.nodeName,
    "status.podIP": ip,
  };
  const variables = await serviceVariables();
  for (const { secretRef } of envFrom) Object.assign(variables, await readSecret(secretRef.name));
  for (const { name, value = "", valueFrom } of env) {
    variables[name] = valueFrom
      ? fields[valueFrom.fieldRef.fieldPath]
      : value.replace(/\$\((\w+)\)/g, (reference, key) => variables[key] ?? reference);
  }
  return variables;
}

/** Each Service with an address has variables, such as KUBERNETES_SERVICE_HOST. */
async function serviceVariables(): Promise<Record<string, string>> {
  const variables = {};
  const { items } = await api("GET", `${CORE}/services`);
  for (const { metadata, spec } of items) {
    if (spec.clusterIP === "None") continue;
    const prefix = metadata.name.toUpperCase().replaceAll("-", "_");
    const [{ port }] = spec.ports;
    variables[`${prefix}_SERVICE_HOST`] = spec.clusterIP;
    variables[`${prefix}_SERVICE_PORT`] = String(port);
    variables[`${prefix}_PORT`] = `tcp://${spec.clusterIP}:${port}`;
  }
  return variables;
}
