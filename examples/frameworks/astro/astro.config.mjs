import node from "@astrojs/node";

export default {
  output: "server",
  adapter: node({ mode: "standalone" }),
  session: { driver: { entrypoint: new URL("./session-driver.mjs", import.meta.url) } },
};
