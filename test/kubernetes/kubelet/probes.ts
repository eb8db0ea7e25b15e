// The two kinds of probe that the shipped manifests use: a TCP connection, and gRPC's health check.

import { once } from "node:events";
import { connect as connectHttp2 } from "node:http2";
import { connect } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";

const HEALTH_CHECK = {
  ":method": "POST",
  ":path": "/grpc.health.v1.Health/Check",
  "content-type": "application/grpc",
  te: "trailers",
};
const EMPTY_MESSAGE = Buffer.alloc(5);
const SERVING_MESSAGE = Buffer.from([0, 0, 0, 0, 2, 8, 1]);

interface Probed {
  readonly ip: string;
  readonly ports: readonly { name: string; containerPort: number }[];
  /** Aborted when the container has exited. */
  readonly signal: AbortSignal;
}

/** Repeats a probe, if the pod defines it. Reports every success, and every failure once the threshold is reached. */
export async function runProbe(
  probe,
  { ip, ports, signal }: Probed,
  onResult: (isUp: boolean) => void,
): Promise<void> {
  if (probe === undefined) return;
  const given = (probe.tcpSocket ?? probe.grpc).port;
  const port = ports.find(({ name }) => name === given)?.containerPort ?? given;
  const check = probe.tcpSocket ? acceptsConnection : isServing;
  let failures = 0;
  while (!signal.aborted) {
    const timeout = AbortSignal.timeout(1000 * probe.timeoutSeconds);
    const isUp = await check(ip, port, timeout).catch(() => false);
    failures = isUp ? 0 : failures + 1;
    if (!signal.aborted && (isUp || failures >= probe.failureThreshold)) onResult(isUp);
    await sleep(1000 * probe.periodSeconds);
  }
}

async function acceptsConnection(ip: string, port: number, signal: AbortSignal): Promise<boolean> {
  const socket = connect(port, ip);
  await once(socket, "connect", { signal }).finally(() => socket.destroy());
  return true;
}

async function isServing(ip: string, port: number, signal: AbortSignal): Promise<boolean> {
  const session = connectHttp2(`http://${ip}:${port}`).on("error", () => {});
  const call = session.request(HEALTH_CHECK).on("error", () => {});
  call.end(EMPTY_MESSAGE);
  const [answer] = await once(call, "data", { signal }).finally(() => session.destroy());
  return SERVING_MESSAGE.equals(answer);
}
