// Creates the storage for better-auth when the module loads, which also happens during `next build`.

import { authStorage } from "../../auth-storage.mjs";
import { peer } from "../../gossip.mjs";

const storage = authStorage(peer);

export async function GET() {
  return Response.json(await storage.increment("logins", 60));
}
