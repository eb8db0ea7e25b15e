// The cluster's network. Its addresses exist only in this network namespace.

import { shell } from "./programs.js";

export const API_ADDRESS = "10.96.0.1";
export const DNS_ADDRESS = "10.96.0.10";
export const SERVICE_RANGE = "10.96.0.0/16";
const GATEWAY = "10.244.0.1";

/** A pod's network namespace, whose name is also that of its interface at the gateway. */
export interface PodNetwork {
  readonly name: string;
  readonly ip: string;
}

let lastHost = 1;

/** Pods reach each other through the gateway, which silently drops packets for a pod that is gone, as Calico does. */
export function createNetwork(): void {
  // The bridge has a fixed MAC address, because it would otherwise change as pods come and go.
  shell(`
    ip link set lo up
    ip address add ${API_ADDRESS} dev lo
    ip address add ${DNS_ADDRESS} dev lo
    ip route add local 10.200.0.0/24 dev lo
    ip link add pods address 02:00:00:00:00:01 type bridge
    ip address add ${GATEWAY} dev pods
    ip link set pods up
    ip route add blackhole 10.244.0.0/16
    echo 1 > /proc/sys/net/ipv4/ip_forward
    echo 0 > /proc/sys/net/ipv4/conf/all/send_redirects
    echo 0 > /proc/sys/net/ipv4/conf/pods/send_redirects
  `);
}

export function userAddress(id: number): string {
  return `10.200.0.${id + 1}`;
}

/** Creates a pod's network, with an address that no pod has had before. */
export function connectPod(): PodNetwork {
  const host = ++lastHost;
  const name = `pod${host}`;
  const ip = `10.244.${host >> 8}.${host & 255}`;
  shell(`
    ip netns add ${name}
    ip link add ${name} up master pods type veth peer name eth0 netns ${name}
    ip route add ${ip} dev pods
    nsenter --net=/run/netns/${name} sh -ec '
      ip link set lo up
      ip link set eth0 up
      ip address add ${ip} dev eth0
      ip route add ${GATEWAY} dev eth0
      ip route add default via ${GATEWAY}
    '
  `);
  return { name, ip };
}

export function disconnectPod({ name, ip }: PodNetwork): void {
  shell(`
    ip route delete ${ip}
    ip link delete ${name}
  `);
}
