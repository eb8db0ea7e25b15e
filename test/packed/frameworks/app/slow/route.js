// A Next.js route that tests graceful shutdown. It sends SIGTERM to its own process, and waits two seconds so that the
// shutdown is under way. Then it counts two visits: one before the response, and one after it.

import { setTimeout as pause } from "node:timers/promises";
import { after } from "next/server";
import { GET as visit } from "../visits/route.js";

export async function GET() {
  process.kill(process.pid, "SIGTERM");
  await pause(2_000);
  after(() => pause(300).then(visit));
  return await visit();
}
