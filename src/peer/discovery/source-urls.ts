// Parses seed sources that are given as URLs, in command-line flags, environment variables and config files.

import { KUBERNETES_OPTIONS } from "../../transport/kubernetes-client.js";
import { dnsSrv } from "./dns-srv.js";
import { kubernetesPods } from "./kubernetes-pods.js";
import type { SeedSource } from "./seed-source.js";

/** The source for `srv://name` or `k8s://selector?port=…&namespace=…`; undefined for any other text. */
export function sourceAt(url: string): SeedSource | undefined {
  const [, scheme, target = "", query] = /^(srv|k8s):\/\/([^?]+?)\/?(?:\?(.*))?$/.exec(url) ?? [];
  if (scheme === undefined) return undefined;
  const { port, ...others } = Object.fromEntries(new URLSearchParams(query));
  if (Object.keys(others).some((name) => !KUBERNETES_OPTIONS.includes(name))) return undefined;
  try {
    if (scheme === "srv") return query === undefined ? dnsSrv(target) : undefined;
    const selector = decodeURIComponent(target);
    return kubernetesPods({
      ...others,
      selector,
      ...(port !== undefined && { port: Number(port) }),
    });
  } catch {
    // Return undefined for an invalid URL. The caller then reports the invalid setting, with a message that shows the
    // correct form.
    return undefined;
  }
}
