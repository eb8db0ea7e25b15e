// Tests an admin token that comes from a pipe, as with `--admin-token-file <(command)`.

import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { join } from "node:path";
import { expect, test } from "vitest";
import { ask } from "../../../src/agent/cli/client/admin-client.js";
import { makePipe, testFolder } from "../../support/folder.js";

test("all concurrent calls of one CLI command send the admin token, even if the token comes from a pipe", async () => {
  const received = [];
  await using server = createServer((request, response) => {
    received.push(request.headers.authorization);
    response.writeHead(200, { "content-type": "application/proto" }).end();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const adminTokenFile = join(testFolder(), "token");
  makePipe(adminTokenFile);
  const flags = { admin: `127.0.0.1:${server.address().port}`, timeout: 30_000, adminTokenFile };
  const call = () => ask(flags, (client, options) => client.getHealth({}, options));

  await Promise.all([call(), call(), writeFile(adminTokenFile, "secret\n")]);
  expect(received).toEqual(["Bearer secret", "Bearer secret"]);
});
