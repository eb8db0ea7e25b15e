// Tests locking a data directory whose path is too long for a Unix socket address.

import { linkSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { isLocked, lockDataDir } from "../../src/peer/storage/data-dir-lock.js";
import { holdSocket, probeSocket } from "../../src/peer/storage/local-socket.js";
import { testFolder } from "../support/folder.js";
import { startPeer } from "../support/peers.js";
import { needsPosix } from "../support/platform.js";

const DEEP = join("é".repeat(100), "d".repeat(200));

test("two data directories have separate locks even if their long paths differ only in the last character", async () => {
  const folder = join(testFolder(), DEEP);
  for (const dataDir of [join(folder, "a"), join(folder, "b")]) {
    await startPeer({ dataDir });
    await expect(startPeer({ dataDir })).rejects.toMatchObject({ code: "DATA_DIR_IN_USE" });
  }
});

describe.each(["linux", "darwin"] as const)(
  "locking a long directory through a short alias, as on %s",
  (platform) => {
    function setUp() {
      needsPosix("sockets that are files");
      const folder = testFolder();
      const [dir, short] = [join(folder, DEEP), join(folder, "short")];
      mkdirSync(dir, { recursive: true });
      symlinkSync(dir, short);
      const spy = vi.spyOn(process, "platform", "get").mockReturnValue(platform);
      onTestFinished(() => spy.mockRestore());
      return { dir, short };
    }

    test("the current and an earlier release respect each other's lock on a data directory, even if only the current release uses a very long path", async () => {
      const { dir, short } = setUp();
      const earlier = await holdSocket(join(short, "lock"));
      expect([await isLocked(dir), await lockDataDir(dir)]).toEqual([true, undefined]);
      await earlier?.release();

      const lock = await lockDataDir(dir);
      expect(await probeSocket(join(short, "lock"))).toBe("held");
      await lock?.release();
      expect(await isLocked(dir)).toBe(false);
    });

    test("a stale lock in a data directory with a long path is taken over, and releasing the lock deletes no other file", async () => {
      const { dir, short } = setUp();
      writeFileSync(join(dir, "data"), "");
      const crashed = await holdSocket(join(short, "crashed"));
      linkSync(join(dir, "crashed"), join(dir, "lock"));
      await crashed?.release();

      const lock = await lockDataDir(dir);
      expect(await isLocked(dir)).toBe(true);
      await lock?.release();
      expect(readdirSync(dir)).toEqual(["data"]);
    });
  },
);
