// The folder /app of every container: the shop, with the packed gossip and its other dependencies.

import { copyFileSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { packBuilt } from "../../scripts/npm.js";
import { GOSSIP, ROOT } from "../files/packages.js";
import { npmInstall, PINNED } from "../packed/projects.js";

const SHOP_IMPORTS = ["express", "express-rate-limit", "express-session", "keyv", "socket.io"];

/** Installs the shop below `folder`, and returns the shop's own folder. */
export async function installShop(folder: string): Promise<string> {
  const app = join(folder, "app");
  mkdirSync(app);
  writeFileSync(join(app, "package.json"), JSON.stringify({ private: true, type: "module" }));
  copyFileSync(join(ROOT, "examples/shop/shop.js"), join(app, "shop.js"));
  const imports = SHOP_IMPORTS.map((name) => `${name}@${GOSSIP.devDependencies[name]}`);
  await npmInstall(app, PINNED, "--ignore-scripts", await packBuilt(ROOT, folder), ...imports);
  return app;
}
