// A server holds only the stores that it has opened, so open every store here. A store that only a route opens may
// have no backup.

export async function register() {
  if (process.env.NEXT_RUNTIME === "nodejs") {
    const { peer, visits } = await import("./gossip.mjs");
    await (await peer).ready();
    await (await visits()).ready(); // and each of your other stores
  }
}
