// The administrator's access to the API server: requests, watches and kubectl.

import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { request } from "node:https";
import { createInterface } from "node:readline";
import { json } from "node:stream/consumers";
import { log, problems } from "./events.js";
import { API_ADDRESS } from "./network.js";
import { attempt } from "./programs.js";

export const ADMIN_TOKEN = randomUUID();
/** The path of the core API in the only namespace that the tests use. */
export const CORE = "/api/v1/namespaces/default";

async function send(method: string, path: string, body?: object): Promise<IncomingMessage> {
  const type = method === "PATCH" ? "strategic-merge-patch+json" : "json";
  const payload = body === undefined ? "" : JSON.stringify(body);
  const sent = request(`https://${API_ADDRESS}${path}`, {
    method,
    ca: readFileSync("ca.crt"),
    headers: {
      authorization: `Bearer ${ADMIN_TOKEN}`,
      "content-type": `application/${type}`,
      "content-length": Buffer.byteLength(payload),
    },
  });
  const [response] = await once(sent.end(payload), "response");
  return response;
}

/** Returns the answer's body. For a refused request, that is a Status object. */
export async function api(method: string, path: string, body?: object) {
  return await json(await send(method, path, body));
}

export async function isServed(path: string): Promise<boolean> {
  const response = await send("GET", path).catch(() => undefined);
  return response?.resume().statusCode === 200;
}

/**
 * Reports every object of a collection, and each later change. Rejects if the watch ends, which aborts the test run.
 */
export async function watch(
  path: string,
  onChange: (object, isDeleted: boolean) => void,
): Promise<never> {
  const response = await send("GET", `${path}?watch=1&resourceVersion=0&timeoutSeconds=86400`);
  for await (const line of createInterface(response)) {
    const { type, object } = JSON.parse(line);
    if (type === "ERROR") throw new Error(object.message);
    onChange(object, type === "DELETED");
  }
  throw new Error(`The watch of ${path} has ended.`);
}

/** Returns the command's output, and records a problem if the command fails. */
export async function kubectl(line: string): Promise<string> {
  log(`kubectl ${line}`);
  const flags = ["--kubeconfig=kubeconfig", "--cache-dir=cache"];
  const { code, output } = await attempt("kubectl", [...flags, ...line.split(" ")]);
  if (code !== 0) problems.push(`kubectl ${line} failed: ${output.trim().split("\n").at(-1)}`);
  return output;
}
