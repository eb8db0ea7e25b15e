// Tests an agent in development mode (GOSSIP_DEV). Such an agent joins the cluster of the current project's application
// processes, so that a developer can inspect those processes.

import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Peer } from "gossip";
import { expect, onTestFinished, test, vi } from "vitest";
import { withDevDefaults } from "../../../src/agent/cli/agent/dev-agent.js";
import { gatherSettings } from "../../../src/agent/cli/agent/settings-precedence.js";
import { observedProject } from "../../../src/peer/project-ports.js";
import { gossip } from "../../support/command.js";
import { eventually } from "../../support/eventually.js";
import { testFolder } from "../../support/folder.js";
import { startPeer } from "../../support/peers.js";

const DEV = { GOSSIP_DEV: "true" };

async function settingsWith(variables: Record<string, string>) {
  return withDevDefaults(await gatherSettings(new Map(), variables, undefined), variables);
}

test("with GOSSIP_DEV, an agent listens on a free loopback port, enables store access, and owns no keys", async () => {
  expect(await settingsWith(DEV)).toMatchObject({
    settings: {
      listen: "127.0.0.1:0",
      admin: "127.0.0.1:7980",
      adminStores: true,
      browseStores: true,
      ownsKeys: "never",
    },
    projectDir: expect.stringContaining("node_modules"),
  });
  const closed = await settingsWith({ ...DEV, GOSSIP_ADMIN_STORES: "false" });
  expect(closed.settings.adminStores).toBe(false);
});

test.each([
  ["GOSSIP_DEV", "false"],
  ["NODE_ENV", "production"],
  ["GOSSIP_LISTEN", "127.0.0.1:7946"],
  ["GOSSIP_ADVERTISE", "127.0.0.1:7946"],
  ["GOSSIP_ADMIN", "127.0.0.1:7981"],
  ["GOSSIP_ADMIN_ALLOWED_HOSTS", "shop.test"],
  ["GOSSIP_SEEDS", "127.0.0.1:7947"],
  ["GOSSIP_STORES", "carts"],
  ["GOSSIP_DATA_DIR", "data"],
])("with %s=%s, GOSSIP_DEV does not change an agent's settings", async (name, value) => {
  expect(await settingsWith({ ...DEV, [name]: value })).toEqual(
    await settingsWith({ [name]: value }),
  );
});

test("`gossip agent --check` shows the settings that come from GOSSIP_DEV, and GOSSIP_DEV has no effect if a config file is given", {
  tags: "slow",
}, async () => {
  const cwd = testFolder();
  writeFileSync(join(cwd, "agent.json"), "{}");
  const check = (...flags: string[]) => gossip(["agent", "--check", ...flags], { cwd, env: DEV });
  const [plain, configured] = await Promise.all([check(), check("--config", "agent.json")]);
  expect(plain).toMatchObject({ code: 0, stderr: "" });
  expect(plain.stdout).toMatch(/adminStores.*true.*GOSSIP_DEV/);
  expect(configured.code).toBe(0);
  expect(configured.stdout).not.toContain("GOSSIP_DEV");
});

test("a development-mode observer peer finds the application after each application restart, and creates no data folder of its own", async () => {
  const dataDir = join(testFolder(), "data");
  const logger = { debug: vi.fn(), info: vi.fn(), warn: vi.fn(), error: vi.fn() };
  const common = { address: "127.0.0.1:0", dev: true, logger };
  const seeds = [observedProject(dataDir)];
  const observer = await Peer.start({ ...common, seeds, ownsKeys: "never" });
  onTestFinished(() => observer.stop());
  const observed = observer.store("visits", { hold: false });
  for (const [index, end] of (["leave", "stop", "leave"] as const).entries()) {
    const application = await startPeer({ ...common, dataDir });
    expect((await application.store("visits").increment("home")).value).toBe(index + 1);
    await eventually(() => expect(observer.members().has(application.address)).toBe(true));
    expect(await observed.get("home")).toBe(index + 1);
    await application[end]();
  }
  expect(readdirSync(dataDir)).not.toContain("w1");
});
