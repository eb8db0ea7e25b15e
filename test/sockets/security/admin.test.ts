// Tests the security of the admin service: when it may listen beyond loopback, how its mutating methods (actions) are
// authenticated, and its TLS.

import { once } from "node:events";
import { connect as connectHttp2, type IncomingHttpHeaders } from "node:http2";
import { MethodOptions_IdempotencyLevel } from "@bufbuild/protobuf/wkt";
import { createClient, type Interceptor } from "@connectrpc/connect";
import {
  createConnectTransport,
  createGrpcTransport,
  Http2SessionManager,
} from "@connectrpc/connect-node";
import type { Admin, AdminOptions } from "gossip/admin";
import { startAdmin } from "gossip/admin";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { AdminService } from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import type { TlsMaterial } from "../../../src/transport/tls/transport-tls.js";
import { TestAuthority } from "../../support/certificates.js";
import { errorOf, startPeer } from "../../support/peers.js";
import { serve, startAgent } from "../admin/clients.js";

const TOKEN = "a-token-that-nobody-guesses";
const authority = await TestAuthority.make();
const own = await authority.issue();
const stranger = await (await TestAuthority.make("another")).issue();

interface ClientSetup {
  readonly token?: string;
  readonly cert?: TlsMaterial;
}

/** Returns two clients of the admin service: Connect over HTTP/1.1, and gRPC over HTTP/2. */
function clientsOf({ url: baseUrl }: Admin, { token, cert }: ClientSetup = {}) {
  const bearing: Interceptor = (next) => (request) => {
    if (token !== undefined) request.header.set("Authorization", `Bearer ${token}`);
    return next(request);
  };
  const nodeOptions = { ca: own.ca, ...(cert !== undefined && { cert: cert.cert, key: cert.key }) };
  const sessionManager = new Http2SessionManager(baseUrl, undefined, nodeOptions);
  onTestFinished(() => sessionManager.abort());
  const interceptors = [bearing];
  return [
    createConnectTransport({ baseUrl, httpVersion: "1.1", interceptors, nodeOptions }),
    createGrpcTransport({ baseUrl, interceptors, sessionManager }),
  ].map((transport) => createClient(AdminService, transport));
}

/**
 * Calls the mutating method SetInfo over each of the two protocols, and returns the error messages. An entry is
 * undefined if that call succeeded.
 */
async function actionErrors(admin: Admin, setup: ClientSetup = {}): Promise<unknown[]> {
  const faults: unknown[] = [];
  for (const client of clientsOf(admin, setup)) {
    faults.push(await client.setInfo({ name: "renamed" }).then(() => undefined, messageOf));
  }
  return faults;
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

const DONE = [undefined, undefined];
const REFUSED = [
  expect.stringMatching(/^\[unauthenticated\]/),
  expect.stringMatching(/^\[unauthenticated\]/),
];

describe("on an address other than loopback", () => {
  test("the admin service refuses to start on a non-loopback address without a token, TLS or read-only mode", async () => {
    const peer = await startPeer();
    for (const address of ["0.0.0.0:0", "[::]:0", "10.0.0.1:0", "gossip.internal:0"]) {
      const error = await errorOf(startAdmin(peer, { address }));
      expect(error.code).toBe("INVALID_OPTION");
      expect(error.message).toContain("is not loopback");
      expect(error.message).toContain("--admin-token-file");
    }
  });

  test.each<AdminOptions>([{ token: TOKEN }, { tls: own }, { isReadOnly: true }])(
    "the admin service starts on a non-loopback address if it has a token, TLS or read-only mode",
    async (options) => {
      const peer = await startPeer();
      await serve(peer, { address: "0.0.0.0:0", ...options });
    },
  );
});

describe("the admin token", () => {
  test("an admin service with a token requires it for mutating methods, even on loopback, but not to list the members", async () => {
    const { admin, peer } = await startAgent({}, { token: TOKEN });
    expect(await actionErrors(admin)).toEqual(REFUSED);
    expect(await actionErrors(admin, { token: `${TOKEN}x` })).toEqual(REFUSED);
    expect(await actionErrors(admin, { token: TOKEN.slice(0, -1) })).toEqual(REFUSED);
    expect(peer.info.name).toBe("");
    const [client] = clientsOf(admin);
    for (const act of [
      client?.join({ addresses: ["127.0.0.1:1"] }),
      client?.leave({}),
      client?.forget({ address: "127.0.0.1:1" }),
    ]) {
      await expect(act).rejects.toThrow("[unauthenticated]");
    }
    expect(await client?.getHealth({})).toMatchObject({ address: peer.address });
    expect((await fetch(`${admin.url}/v1/members`)).status).toBe(200);
    expect(await actionErrors(admin, { token: TOKEN })).toEqual(DONE);
    expect(peer.info.name).toBe("renamed");
  });

  test("the admin token is required for actions, and for the methods that show messages, maps and presence", async () => {
    const { admin } = await startAgent({}, { token: TOKEN });
    for (const { name, idempotency } of AdminService.methods) {
      // No protocol uses this content type. A call that passes the authentication check therefore fails with 415 and
      // has no effect.
      const response = await fetch(`${admin.url}/${AdminService.typeName}/${name}`, {
        method: "POST",
        headers: { "content-type": "application/unknown" },
      });
      const isRead = idempotency === MethodOptions_IdempotencyLevel.NO_SIDE_EFFECTS;
      const showsData = /Subscribe|Messages|Topic|State|Map|Presence/.test(name);
      expect(response.status, name).toBe(isRead && !showsData ? 415 : 401);
    }
  });

  test.each([
    "topics",
    "state",
    "topic?topic=a",
    "messages?topic=a&wait=0.001s",
    "map?map=a",
    "map/entry?map=a&key=b",
    "map/watch?map=a",
    "presence?name=a",
  ])(
    "GET /v1/%s needs the token, and a read-only service beyond loopback refuses it",
    async (path) => {
      const peer = await startPeer();
      peer.map("a").set("b", Uint8Array.of(1));
      const statusAt = async ({ address }, headers = {}) => {
        const url = `http://127.0.0.1:${address.split(":")[1]}/v1/${path}`;
        const response = await fetch(url, { headers });
        await response.body.cancel();
        return response.status;
      };
      const guarded = await serve(peer, { token: TOKEN });
      expect(await statusAt(guarded)).toBe(401);
      expect(await statusAt(guarded, { authorization: `Bearer ${TOKEN}` })).toBe(200);
      expect(await statusAt(await serve(peer, { address: "0.0.0.0:0", isReadOnly: true }))).toBe(
        403,
      );
    },
  );

  test.each(["short", "with a space in it, alas", "", `${"x".repeat(1_025)}`])(
    "the admin token %j is rejected as invalid, and is not repeated in the error message",
    async (token) => {
      const error = await errorOf(startAdmin(await startPeer(), { token }));
      expect(error.code).toBe("INVALID_OPTION");
      if (token !== "") expect(error.message).not.toContain(token);
    },
  );
});

describe("the admin service over TLS", () => {
  test("the admin service over TLS allows reads for everyone, and mutating methods only for clients with a certificate from its CA", async () => {
    const { admin, peer } = await startAgent({}, { tls: own });
    expect(admin.url).toMatch(/^https:/);
    for (const client of clientsOf(admin)) {
      expect(await client.getHealth({})).toMatchObject({ address: peer.address });
    }
    expect(await actionErrors(admin)).toEqual(REFUSED);
    expect(await actionErrors(admin, { cert: stranger })).toEqual(REFUSED);
    expect(await actionErrors(admin, { cert: await authority.selfSigned() })).toEqual(REFUSED);
    expect(await actionErrors(admin, { token: TOKEN })).toEqual(REFUSED);
    expect(await actionErrors(admin, { cert: own })).toEqual(DONE);
  });

  test("the admin service with both TLS and a token accepts either the token or a client certificate for mutating methods", async () => {
    const { admin } = await startAgent({}, { tls: own, token: TOKEN });
    expect(await actionErrors(admin)).toEqual(REFUSED);
    expect(await actionErrors(admin, { token: TOKEN })).toEqual(DONE);
    expect(await actionErrors(admin, { cert: own })).toEqual(DONE);
  });

  test("the admin service refuses an unauthenticated mutating call before the caller has sent its body", async () => {
    const { admin } = await startAgent({}, { token: TOKEN });
    const session = connectHttp2(admin.url);
    onTestFinished(() => session.destroy());
    for (const [type, status] of [
      ["application/json", 401],
      ["application/grpc", 200],
    ] as const) {
      const call = session.request({
        ":method": "POST",
        ":path": "/gossip.admin.v1.AdminService/SetInfo",
        "content-type": type,
      });
      call.on("error", () => {}).resume();
      const [headers] = (await once(call, "response")) as [IncomingHttpHeaders];
      expect(headers[":status"]).toBe(status);
      if (status === 200) expect(headers["grpc-status"]).toBe("16");
      await once(call, "close");
    }
  });

  test("the admin service refuses mutating calls with an expired client certificate", async () => {
    const { admin } = await startAgent({}, { tls: own });
    const past = await authority.issue({ from: -7_200_000, to: -3_600_000 });
    expect(await actionErrors(admin, { cert: past })).toEqual(REFUSED);
  });

  test("the admin service over TLS does not answer plain HTTP", async () => {
    const { admin } = await startAgent({}, { tls: own });
    await expect(fetch(admin.url.replace("https", "http"))).rejects.toThrow();
  });

  test("the admin service uses new certificates after reloadTls(), and reloadTls() rejects a file that cannot be read", async () => {
    const { admin } = await startAgent({}, { tls: own });
    const next = await TestAuthority.make("the next");
    await admin.reloadTls(await next.issue({}, [next, authority]));
    const [client] = clientsOf(admin);
    await expect(client?.getHealth({})).rejects.toThrow(/certificate/);
    const error = await errorOf(admin.reloadTls({ ...own, key: "/nowhere" }));
    expect(error.code).toBe("INVALID_TLS");
    expect(error.message).toMatch(/^admin: tls\.key \/nowhere cannot be read/);
  });

  test("the admin service refuses mutating calls on an existing connection after reloadTls() removes the CA of the client's certificate", async () => {
    const former = await TestAuthority.make("the former");
    const operator = await former.issue({}, [authority]);
    const { admin } = await startAgent({}, { tls: { ...own, ca: [own.ca, former.keys.cert] } });
    const clients = clientsOf(admin, { cert: operator });
    const act = () =>
      Promise.all(
        clients.map((client) => client.setInfo({ name: "a" }).then(() => undefined, messageOf)),
      );
    expect(await act()).toEqual(DONE);
    await admin.reloadTls(own);
    for (const fault of await act()) expect(fault).toBeDefined();
    expect(await actionErrors(admin, { cert: own })).toEqual(DONE);
  });

  test("startAdmin fails before it subscribes to the peer's events if a certificate file is unreadable, and the error names the file", async () => {
    const peer = await startPeer();
    const events = vi.spyOn(peer, "events");
    const error = await errorOf(serve(peer, { tls: { ...own, cert: "/nowhere" } }));
    expect(error.message).toMatch(/^admin: tls\.cert \/nowhere cannot be read/);
    expect(events).not.toHaveBeenCalled();
  });
});
