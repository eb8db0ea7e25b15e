// To develop with Vite, install vite and @hono/vite-dev-server, and run `GOSSIP_DEV=true npx vite`.

import devServer from "@hono/vite-dev-server";

export default { plugins: [devServer({ entry: "app.mjs" })] };
