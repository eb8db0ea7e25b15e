import { expect, test } from "vitest";
import { findLauncher } from "./launcher.js";

/** Imitates /proc for a process with the given ancestors, of which the first is process 1. */
function procWith(ancestors, caught = "0000000000010002") {
  return (path) => {
    const [, , folder, file] = path.split("/");
    const pid = folder === "self" ? ancestors.length + 1 : Number(folder);
    if (file === "cmdline") return `${ancestors[pid - 1].replaceAll(" ", "\0")}\0`;
    return `Pid:\t${pid}\nPPid:\t${pid - 1}\nSigCgt:\t${caught}\n`;
  };
}

test.each([
  [["npm start", "sh -c node app.js"], "npm"],
  [["node /opt/yarn/bin/yarn.js start"], "yarn"],
  [["/bin/sh -c node app.js"], "sh"],
  [["bash ./start.sh", "node primary.js"], "bash"],
  [[], undefined],
  [["/sbin/tini -- /bin/sh start.sh"], undefined],
  [["/sbin/init", "bash"], undefined],
])("under the ancestors %j, the process that may lose SIGTERM is %s", (ancestors, launcher) => {
  expect(findLauncher(procWith(ancestors))).toBe(launcher);
});

test("trusts a shell that traps SIGTERM, and a system without /proc", () => {
  expect(findLauncher(procWith(["sh start.sh"], "0000000000014002"))).toBeUndefined();
  expect(findLauncher(() => "")).toBeUndefined();
});
