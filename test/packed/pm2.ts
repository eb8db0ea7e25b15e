// Runs the PM2 that is installed in a temporary project.

import { type Child, startNode } from "../support/child.js";

export const PM2_PACKAGE = "pm2@7.1.5";
/** These variables disable PM2's version check and its remote monitoring agent. */
const OFFLINE = {
  PM2_DISCRETE_MODE: "true",
  PM2_DISABLE_VERSION_CHECK: "true",
  PM2_NO_INTERACTION: "true",
};

export function startPm2(cwd: string, command: string): Child {
  const env = { ...OFFLINE, PM2_HOME: cwd, TZ: "UTC" };
  return startNode(["node_modules/pm2/bin/pm2", ...command.split(" ")], { cwd, env });
}
