// Nuxt with shared sessions, a shared rate limit, and an hourly job that one replica runs. Install gossip and
// node-cron, and keep Nitro's default preset, node-server.
//
// In development, run `GOSSIP_DEV=true npx nuxt dev`, or set the variable in .env. For production, run
// `npx nuxt build` and `node .output/server/index.mjs`. The built server does not read .env.
// With Nitro 2 alone, put `srcDir: "server"` and the option esbuild into nitro.config.js.

export default defineNuxtConfig({
  // Nitro's default target has no top-level await.
  nitro: { esbuild: { options: { target: "es2022" } } },
});
