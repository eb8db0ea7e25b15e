// The folder /app of every container: both shops, with the packed gossip and their other dependencies.

import { copyFileSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { packBuilt } from "../../scripts/npm.js";
import { GOSSIP, ROOT } from "../files/packages.js";
import { npmInstall, PINNED } from "../packed/projects.js";

const SHOP_IMPORTS = ["express", "express-rate-limit", "express-session", "keyv", "socket.io"];
const REDIS_IMPORTS = ["@socket.io/redis-adapter", "connect-redis", "rate-limit-redis", "redis"];

/** Installs the shop below `folder`, and returns the shop's own folder. */
export async function installShop(folder: string): Promise<string> {
  const app = join(folder, "app");
  mkdirSync(app);
  writeFileSync(join(app, "package.json"), JSON.stringify({ private: true, type: "module" }));
  for (const file of ["shop.js", "shop-on-redis.js"])
    copyFileSync(join(ROOT, "examples/shop", file), join(app, file));
  const imports = [...SHOP_IMPORTS, ...REDIS_IMPORTS].map(
    (name) => `${name}@${GOSSIP.devDependencies[name]}`,
  );
  await npmInstall(app, PINNED, "--ignore-scripts", await packBuilt(ROOT, folder), ...imports);
  return app;
}
