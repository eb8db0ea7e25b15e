// Stands in for kube-proxy: it routes requests for a Service by the real EndpointSlices.

import { watch } from "./api.js";

const SLICES = "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices";
/** The simulated delay until kube-proxy sees a change of the endpoints. */
const LAG_MS = 1_000;

/** Returns a function that picks the address of a ready pod, or else of a terminating pod that still serves. */
export function watchService(service: string): () => string | undefined {
  const slices = new Map();
  void watch(SLICES, ({ metadata, endpoints }, isDeleted) => {
    if (metadata.labels["kubernetes.io/service-name"] !== service) return;
    setTimeout(() => slices.set(metadata.name, isDeleted ? [] : (endpoints ?? [])), LAG_MS);
  });
  return () => {
    const all = [...slices.values()].flat();
    const ready = all.filter(({ conditions }) => conditions.ready);
    const usable = ready.length > 0 ? ready : all.filter(({ conditions }) => conditions.serving);
    return usable[Math.floor(Math.random() * usable.length)]?.addresses[0];
  };
}
