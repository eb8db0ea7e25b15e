// Checks that a call with a million messages is answered without buffering all of them. The server's process has too
// little memory to hold them.

import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { fork } from "../../support/child.js";
import { callBy, message, newTransport, textsOf } from "./calling.js";
import { framed, Http2Caller } from "./http2-caller.js";

const SCRIPT = fileURLToPath(new URL("flooded-server.ts", import.meta.url));
const ROOT = fileURLToPath(new URL("../../..", import.meta.url));
const HEAP_MIB = 64;
const MESSAGES = 1_000_000;
const MESSAGES_A_CHUNK = 1_000;

async function startFloodedServer(): Promise<string> {
  const child = fork(SCRIPT, [], {
    cwd: ROOT,
    execArgv: [`--max-old-space-size=${HEAP_MIB}`],
    env: { TSX_TSCONFIG_PATH: "tsconfig.json" },
  });
  onTestFinished(() => child.stop());
  return String(await child.messages.next());
}

test("the gRPC server answers a call with a million messages, and keeps only the first 1,000 of them", async () => {
  const address = await startFloodedServer();
  const call = new Http2Caller(address).begin().read();
  const chunk = Buffer.concat(
    Array.from({ length: MESSAGES_A_CHUNK }, (_, index) => framed(message(`message ${index}`))),
  );
  for (let sent = 0; sent < MESSAGES; sent += MESSAGES_A_CHUNK) {
    if (!call.stream.write(chunk)) await once(call.stream, "drain");
  }
  call.end();
  expect(await call.status(60_000)).toBe("0 OK");
  const answer = message(`kept 1000, dropped ${MESSAGES - 1_000}`);
  expect(call.bytesReceived).toBe(framed(answer).byteLength);

  const caller = newTransport();
  const next = await callBy(caller, { address, messages: [message("and one more")] });
  expect(textsOf(next)).toEqual(["kept 1, dropped 0"]);
});
