// Tests the error for a command that an agent of an earlier release does not implement.

import { once } from "node:events";
import { createServer } from "node:http";
import { create, toBinary } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { ask, download } from "../../../src/agent/cli/client/admin-client.js";
import { GetHealthResponseSchema } from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";

const HEALTH = toBinary(
  GetHealthResponseSchema,
  create(GetHealthResponseSchema, { version: "0.6.0" }),
);

test.each([
  ["a unary method", (flags) => ask(flags, (client) => client.getStoreKeyPage({}))],
  [
    "a streaming method",
    (flags) => download(flags, (client) => client.measureStoreUsage({})).next(),
  ],
])(
  "when the CLI calls %s that an older agent does not implement, the error names the agent's version",
  async (_, call) => {
    await using server = createServer((request, response) => {
      if (!request.url.endsWith("/GetHealth")) return response.writeHead(404).end();
      response.writeHead(200, { "content-type": "application/proto" }).end(HEALTH);
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    const flags = { admin: `127.0.0.1:${server.address().port}`, timeout: 30_000 };
    await expect(call(flags)).rejects.toThrow("runs version 0.6.0, which lacks this command");
  },
);
