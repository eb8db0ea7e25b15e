// `gossip/kubernetes`: keeps the leases of singletons, or the arbiter's records, in Kubernetes, and discovers pods to use
// as seeds.

export { type KubernetesLeaseOptions, kubernetesLease } from "../leases/kubernetes.js";
export { type KubernetesPodsOptions, kubernetesPods } from "../peer/discovery/kubernetes-pods.js";
export type { KubernetesOptions } from "../transport/kubernetes-client.js";
