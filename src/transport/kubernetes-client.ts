// Calls the Kubernetes API from inside a pod. It uses node:https, because the global fetch takes no `ca`, and
// the official client is far larger than this whole library.

import { readFile } from "node:fs/promises";
import type { IncomingMessage } from "node:http";
import { Agent, type RequestOptions, request } from "node:https";
import { isIPv6 } from "node:net";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { GossipError, type GossipErrorCode } from "../base/core/errors.js";
import { thrownText } from "../base/core/thrown.js";
import { clearTimeout, monotonicMs, pause, setTimeout } from "../base/platform-timers.js";
import { identityFault } from "./tls/server-identity.js";

const SERVICE_ACCOUNT_DIR = "/var/run/secrets/kubernetes.io/serviceaccount";
const DEFAULT_TIMEOUT_MS = 10_000;
const MAX_RESPONSE_BYTES = 64 * 1024 * 1024;
const MAX_QUOTED_CHARACTERS = 500;
const TOO_MANY_REQUESTS = 429;
/** The cap on `Retry-After`, in seconds. A longer value is assumed to be a mistake. */
const MAX_RETRY_AFTER_S = 300;
const NAMESPACE = /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/;

/** How to reach the Kubernetes API. Inside a pod the defaults are right. */
export interface KubernetesOptions {
  /** Default: the pod's own namespace. */
  readonly namespace?: string | undefined;
  /** The API server's `https://` URL. Default: from `KUBERNETES_SERVICE_HOST` and `KUBERNETES_SERVICE_PORT`. */
  readonly server?: string | undefined;
  /** The folder with the files `token`, `ca.crt` and `namespace`. Default: where Kubernetes mounts them. */
  readonly serviceAccountDir?: string | undefined;
}

/** The property names of {@link KubernetesOptions}. They are passed to `knownOptions` to detect unknown options. */
export const KUBERNETES_OPTIONS: readonly string[] = ["namespace", "server", "serviceAccountDir"];

/** One request to the Kubernetes API, for a resource in the client's namespace. */
export interface KubernetesCall {
  /** The HTTP method. Default GET. */
  readonly method?: "GET" | "POST" | "PUT";
  /** The API's path prefix, such as `api/v1` or `apis/coordination.k8s.io/v1`. */
  readonly api: string;
  /** The part of the URL after the namespace, already escaped: `leases/billing` or `pods?labelSelector=app`. */
  readonly resource: string;
  readonly body?: object;
  /** The Accept header. Default `application/json`. */
  readonly accept?: string;
  /** The permission that the call needs, such as `"list" on pods`. It is quoted in the error message for a 403. */
  readonly permission: string;
  /** An HTTP status that is not treated as an error, such as 404. The call then resolves with undefined. */
  readonly expectedStatus?: number;
  readonly signal?: AbortSignal | undefined;
  /** The timeout of the whole call, including retries. Default 10,000. */
  readonly timeoutMs?: number;
}

type Answer = { readonly status: number; readonly text: string };

/** A client that authenticates as the pod's service account. Its idle connections do not keep the process alive. */
export class KubernetesClient {
  readonly #server: URL;
  readonly #directory: string;
  readonly #namespace: string | undefined;
  readonly #agent = new Agent({ keepAlive: true, maxFreeSockets: 2 });
  /**
   * The pause that the API server has requested. `untilMs` is the earliest time for the next call, and `status` is the
   * HTTP status of the response that requested the pause.
   */
  #backoff = { untilMs: 0, status: 0 };

  /** @throws GossipError INVALID_OPTION if an option is invalid, or if `server` is omitted outside a pod. */
  constructor({ server, namespace, serviceAccountDir = SERVICE_ACCOUNT_DIR }: KubernetesOptions) {
    if (namespace !== undefined && !(typeof namespace === "string" && NAMESPACE.test(namespace)))
      throw new GossipError(
        "INVALID_OPTION",
        "namespace must be the name of a Kubernetes namespace",
      );
    if (typeof serviceAccountDir !== "string" || serviceAccountDir === "")
      throw new GossipError("INVALID_OPTION", "serviceAccountDir must be the path of a folder");
    this.#server = serverUrl(server ?? serverOfPod());
    this.#directory = serviceAccountDir;
    this.#namespace = namespace;
  }

  /**
   * Resolves with the parsed response. Rejects with the signal's reason once it is aborted.
   *
   * @throws GossipError CALL_TIMEOUT, CALL_UNREACHABLE or CALL_FAILED
   */
  async call<Result>(call: KubernetesCall): Promise<Result | undefined> {
    // Read the service account's files again for each call, because the kubelet replaces the token before it expires.
    const [token, ca, namespace] = await Promise.all([
      this.#read("token"),
      this.#read("ca.crt"),
      this.#namespace ?? this.#read("namespace"),
    ]);
    const prefix = this.#server.pathname.replace(/\/$/, "");
    const { status, text } = await this.#exchangeWithRetry(call, {
      method: call.method ?? "GET",
      path: `${prefix}/${call.api}/namespaces/${encodeURIComponent(namespace)}/${call.resource}`,
      ca,
      checkServerIdentity: identityFault,
      headers: {
        authorization: `Bearer ${token}`,
        accept: call.accept ?? "application/json",
        "accept-encoding": "gzip",
        ...(call.body !== undefined && { "content-type": "application/json" }),
      },
    });
    if (status === call.expectedStatus) return undefined;
    const body = parseObject(text);
    if (status >= 200 && status < 300 && body !== undefined) return body as Result;
    const detail = String(body?.message ?? text).slice(0, MAX_QUOTED_CHARACTERS);
    const advice: Readonly<Record<number, string>> = {
      401: `. Check the token in ${this.#directory}`,
      403: `. Bind the pod's service account to a Role in the namespace ${namespace} that allows ${call.permission}`,
    };
    throw new GossipError(
      "CALL_FAILED",
      `the Kubernetes API answered ${status}: ${detail}${advice[status] ?? ""}`,
    );
  }

  async #read(file: string): Promise<string> {
    try {
      return (await readFile(join(this.#directory, file), "utf8")).trim();
    } catch (cause) {
      const message = `the service account's ${file} cannot be read (${thrownText(cause)}). Set automountServiceAccountToken: true for the pod`;
      throw failure("CALL_FAILED", message, cause);
    }
  }

  /**
   * Sends the request after any pause that the server has asked for, and retries it after a 429 (Too Many Requests)
   * until the timeout.
   */
  async #exchangeWithRetry(call: KubernetesCall, options: RequestOptions): Promise<Answer> {
    const endMs = monotonicMs() + (call.timeoutMs ?? DEFAULT_TIMEOUT_MS);
    while (this.#backoff.untilMs < endMs) {
      const waitMs = this.#backoff.untilMs - monotonicMs();
      if (waitMs > 0) await pause(waitMs, call.signal);
      const answer = await this.#exchange(call, options, endMs);
      if (answer.status !== TOO_MANY_REQUESTS) return answer;
    }
    return { status: this.#backoff.status, text: "it is overloaded, and has asked for a pause" };
  }

  #slowDown(status: number, retryAfter: string | undefined): void {
    if (status !== TOO_MANY_REQUESTS && (status < 500 || retryAfter === undefined)) return;
    const seconds = Math.min(Math.max(Number(retryAfter) || 0, 1), MAX_RETRY_AFTER_S);
    // Add jitter, so that pods whose requests were refused at the same time do not all retry at the same time.
    const untilMs = monotonicMs() + 1_000 * seconds * (1 + Math.random() / 4);
    if (untilMs > this.#backoff.untilMs) this.#backoff = { untilMs, status };
  }

  async #exchange(
    { body, signal, timeoutMs = DEFAULT_TIMEOUT_MS }: KubernetesCall,
    options: RequestOptions,
    endMs: number,
  ): Promise<Answer> {
    signal?.throwIfAborted();
    const api = `the Kubernetes API at ${this.#server.host}`;
    let timer: NodeJS.Timeout | undefined;
    try {
      const [response, bytes] = await new Promise<[IncomingMessage, Buffer]>((resolve, reject) => {
        const outgoing = request(this.#server, { ...options, agent: this.#agent, signal });
        const fail = (error: Error): void => {
          reject(error);
          outgoing.destroy();
        };
        timer = setTimeout(
          () => {
            fail(new GossipError("CALL_TIMEOUT", `${api} did not answer within ${timeoutMs} ms`));
          },
          Math.max(0, endMs - monotonicMs()),
        );
        outgoing.on("error", fail).on("response", (response) => {
          const chunks: Buffer[] = [];
          let bytes = 0;
          response.on("error", fail).on("data", (chunk: Buffer) => {
            chunks.push(chunk);
            bytes += chunk.length;
            if (bytes > MAX_RESPONSE_BYTES)
              fail(
                new GossipError("CALL_FAILED", `${api} sent more than ${MAX_RESPONSE_BYTES} bytes`),
              );
          });
          response.on("end", () => resolve([response, Buffer.concat(chunks)]));
        });
        outgoing.end(body === undefined ? undefined : JSON.stringify(body));
      });
      const { statusCode: status = 0, headers } = response;
      this.#slowDown(status, headers["retry-after"]);
      const isZipped = headers["content-encoding"] === "gzip";
      const plain = isZipped ? gunzipSync(bytes, { maxOutputLength: MAX_RESPONSE_BYTES }) : bytes;
      return { status, text: plain.toString() };
    } catch (cause) {
      signal?.throwIfAborted();
      if (cause instanceof GossipError) throw cause;
      const message = `${api} cannot be reached: ${thrownText(cause)}`;
      throw failure("CALL_UNREACHABLE", message, cause);
    } finally {
      clearTimeout(timer);
    }
  }
}

function failure(code: GossipErrorCode, message: string, cause: unknown): GossipError {
  return new GossipError(code, message, { cause });
}

function serverOfPod(): string {
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = process.env;
  if (host) return `https://${isIPv6(host) ? `[${host}]` : host}:${port || 443}`;
  const message =
    "KUBERNETES_SERVICE_HOST is not set, so this process is not in a pod: give the options server and serviceAccountDir";
  throw new GossipError("INVALID_OPTION", message);
}

function serverUrl(server: string): URL {
  if (typeof server === "string" && server.startsWith("https://") && URL.canParse(server))
    return new URL(server);
  throw new GossipError("INVALID_OPTION", "server must be a URL such as https://10.0.0.1:6443");
}

function parseObject(text: string): { readonly message?: unknown } | undefined {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === "object" && value !== null ? value : undefined;
  } catch {
    return undefined;
  }
}
