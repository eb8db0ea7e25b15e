// Next.js also bundles this file into middleware and edge routes, where no peer can run.
export default process.env.NEXT_RUNTIME === "edge" ? null : (await import("./gossip.mjs")).default;
