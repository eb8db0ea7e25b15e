// The dashboard: a static page, served at `/`. All files are read on the first request, so later requests do not touch
// the disk and a rebuild never serves a mix of two versions. A failed read is retried on the next request.
// sirv is not used, because it ends the process if a file has gone, as after an upgrade of the package.

import { createHash } from "node:crypto";
import { existsSync, lstatSync, readdirSync, readFileSync } from "node:fs";
import { extname, join, sep } from "node:path";
import { fileURLToPath } from "node:url";
import type { Responder } from "./http/http-handler.js";
import type { AdminRequest, AdminResponse } from "./http/http-messages.js";

/** Files under this path have a content hash in their name, so they can be cached forever. */
const HASHED = "/assets/";
/** The dashboard's Content-Security-Policy, which forbids other origins, inline code and framing. */
const SECURITY_POLICY =
  "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; object-src 'none'";

const CONTENT_TYPES: Readonly<Record<string, string>> = {
  ".css": "text/css; charset=utf-8",
  ".html": "text/html; charset=utf-8",
  ".ico": "image/x-icon",
  ".js": "text/javascript; charset=utf-8",
  ".json": "application/json",
  ".png": "image/png",
  ".svg": "image/svg+xml",
  ".txt": "text/plain; charset=utf-8",
  ".webmanifest": "application/manifest+json",
  ".woff2": "font/woff2",
};

const NOT_BUILT = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<title>gossip</title>
<h1>The dashboard is not built</h1>
<p>Run <code>npm run build</code> where the package is, and start the agent anew.</p>
<p>In a bundled application, set the option <code>dashboardDir</code>.</p>
<p>The API works without it: see <a href="/v1/members">/v1/members</a>,
<a href="/v1/health">/v1/health</a> and <a href="/metrics">/metrics</a>.</p>
</html>
`;

interface PageFile {
  readonly body: Buffer;
  readonly contentType: string;
  readonly cacheControl: string;
  readonly etag: string;
}

/** Serves the dashboard's files, and no other file on the disk. */
export class DashboardFiles implements Responder {
  readonly #folder: string | undefined;
  #files: ReadonlyMap<string, PageFile> | undefined;

  constructor(folder = builtPage()) {
    this.#folder = folder;
  }

  /** Serves the file at `path`; returns false if there is none. */
  handle(path: string, { method, headers }: AdminRequest, response: AdminResponse): boolean {
    if (method !== "GET" && method !== "HEAD") return false;
    this.#files ??= readPage(this.#folder);
    const file = this.#files.get(path);
    if (file === undefined) return false;
    const { body, contentType, cacheControl, etag } = file;
    const isHeld = headers["if-none-match"]?.split(/\s*,\s*/).includes(etag) === true;
    response.writeHead(isHeld ? 304 : 200, {
      ETag: etag,
      "Cache-Control": cacheControl,
      "Content-Security-Policy": SECURITY_POLICY,
      ...(!isHeld && { "Content-Type": contentType, "Content-Length": body.length }),
    });
    // Node omits the body for HEAD.
    if (isHeld) response.end();
    else response.end(body);
    return true;
  }
}

/**
 * Returns the folder of the built dashboard. Returns undefined in an application bundle, where the package's location
 * is unknown.
 */
function builtPage(): string | undefined {
  const here = import.meta.url;
  if (!/^file:.*\/(admin|chunks)\/[^/]+$/.test(here)) return undefined;
  // Avoid `new URL(path, import.meta.url)`, which bundlers treat as an import.
  const built = join(fileURLToPath(here), here.endsWith(".ts") ? "../../../../dist" : "../..");
  return existsSync(join(built, "admin/admin-servers.js")) ? join(built, "dashboard") : undefined;
}

/** Reads the dashboard's files into a map keyed by URL path. */
function readPage(folder: string | undefined): ReadonlyMap<string, PageFile> {
  if (folder === undefined || !existsSync(join(folder, "index.html"))) {
    return new Map([["/", pageFile("/index.html", Buffer.from(NOT_BUILT))]]);
  }
  const files = new Map([["/", pageFile("/index.html", readFileSync(join(folder, "index.html")))]]);
  for (const name of readdirSync(folder, { recursive: true, encoding: "utf8" })) {
    const [file, path] = [join(folder, name), `/${name.replaceAll(sep, "/")}`];
    if (lstatSync(file).isFile()) files.set(path, pageFile(path, readFileSync(file)));
  }
  return files;
}

function pageFile(path: string, body: Buffer): PageFile {
  const hash = createHash("sha256").update(body).digest("base64url").slice(0, 22);
  const isHashed = path.startsWith(HASHED);
  return {
    body,
    contentType: CONTENT_TYPES[extname(path)] ?? "application/octet-stream",
    cacheControl: isHashed ? "public, max-age=31536000, immutable" : "no-cache",
    etag: `"${hash}"`,
  };
}
