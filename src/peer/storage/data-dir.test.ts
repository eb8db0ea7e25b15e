import {
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  truncateSync,
  unlinkSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { createServer, Server } from "node:net";
import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { useFakeTimers } from "../../../test/sockets/transport/fake-timers.js";
import { leaveSocket, makePipe, testFolder } from "../../../test/support/folder.js";
import { errorCodeOf } from "../../../test/support/peers.js";
import { needsLinux, needsPosix, pretendPlatform } from "../../../test/support/platform.js";
import { DataDir, MAX_KEPT_ASIDE } from "./data-dir.js";

const MAX_BYTES = 1_000;

async function openDir(path: string): Promise<DataDir> {
  const dir = new DataDir(path, MAX_BYTES);
  onTestFinished(() => dir.close());
  await dir.open();
  return dir;
}

describe("the snapshot file in a data directory", () => {
  test("reading a data directory returns no snapshot at first, and the latest snapshot after two writes", async () => {
    const dir = await openDir(join(testFolder(), "made", "as needed"));
    expect(await dir.read()).toEqual({ type: "none" });
    await dir.write("one");
    await dir.write("two");
    expect(await dir.read()).toEqual({ type: "text", text: "two" });
  });

  test("the snapshot file has mode 0600, and a newly created data directory has mode 0700", async () => {
    needsPosix("file modes");
    const path = join(testFolder(), "data");
    const dir = await openDir(path);
    await dir.write("text");
    expect(statSync(path).mode & 0o777).toBe(0o700);
    expect(statSync(dir.file).mode & 0o777).toBe(0o600);
  });

  test("a snapshot file is read if it has exactly the maximum size, and rejected if it is one byte larger", async () => {
    const dir = await openDir(testFolder());
    await dir.write("x");
    truncateSync(dir.file, MAX_BYTES);
    expect(await dir.read()).toEqual({ type: "text", text: "x".padEnd(MAX_BYTES, "\0") });
    truncateSync(dir.file, MAX_BYTES + 1);
    expect(await dir.read()).toEqual({ type: "unfit", fault: "is larger than 1000 bytes" });
  });
});

describe("a snapshot path that is not a regular file", () => {
  const MAKERS: Readonly<Record<string, (path: string, other: string) => void>> = {
    "a symbolic link": (path, other) => symlinkSync(other, path),
    "a pipe": (path) => makePipe(path),
    "a directory": (path) => mkdirSync(path),
  };

  test.each(Object.entries(MAKERS))(
    "a data directory refuses to read or write a snapshot file that is %s, and can save again after keepAside has renamed it",
    async (kind, make) => {
      needsPosix("symbolic links");
      const folder = testFolder();
      const other = join(testFolder(), "other");
      writeFileSync(other, "of another");
      const dir = await openDir(folder);
      make(dir.file, other);
      const fault = `is ${kind}, not a regular file`;
      expect(await dir.read()).toEqual({ type: "unfit", fault });
      await expect(dir.write("text")).rejects.toThrow(`${dir.file} ${fault}`);
      const { ino } = lstatSync(dir.file);
      expect(lstatSync(await dir.keepAside()).ino).toBe(ino);
      await dir.write("text");
      expect(await dir.read()).toEqual({ type: "text", text: "text" });
      expect(readFileSync(other, "utf8")).toBe("of another");
    },
  );
});

describe("unusable snapshots that are moved aside", () => {
  test("a data directory keeps at most five unusable snapshot files for inspection, and discards the oldest first", async () => {
    const folder = testFolder();
    const dir = await openDir(folder);
    for (let number = 1; number <= MAX_KEPT_ASIDE + 1; number += 1) {
      await dir.write(`text ${number}`);
      const aside = await dir.keepAside();
      // Space the modification times further apart than the timestamp resolution of any file system.
      utimesSync(aside, number * 10, number * 10);
    }
    const asides = readdirSync(folder).filter((name) => name.includes("aside"));
    expect(asides).toHaveLength(MAX_KEPT_ASIDE);
    const texts = asides.map((name) => readFileSync(join(folder, name), "utf8"));
    expect(texts.sort()).toEqual(["text 2", "text 3", "text 4", "text 5", "text 6"]);
    expect(await dir.read()).toEqual({ type: "none" });
  });
});

describe("opening a data directory", () => {
  test("opening a data directory removes the temporary files that a crash left, and keeps the other files", async () => {
    const folder = testFolder();
    const halves = ["maps", "store-0123456789abcdef"].map((name) => `${name}.bin.0123456789ab`);
    for (const name of [...halves, "snapshot.json.123", "snapshot.json.aside-1", "notes"]) {
      writeFileSync(join(folder, name), "");
    }
    await openDir(folder);
    const left = readdirSync(folder).filter((name) => name !== "lock");
    expect(left.sort()).toEqual(["notes", "snapshot.json.aside-1"]);
  });

  test("opening a data directory fails with DATA_DIR_IN_USE until its previous user has closed it", async () => {
    const folder = testFolder();
    const first = await openDir(folder);
    expect(await errorCodeOf(new DataDir(folder, MAX_BYTES).open())).toBe("DATA_DIR_IN_USE");
    await first.close();
    await openDir(folder);
  });

  test("on Windows a data directory is locked with a named pipe, and the lock also applies through a symbolic link to the directory", async () => {
    needsLinux("abstract sockets, which stand in for the pipes");
    const [folder, link] = [testFolder(), join(testFolder(), "link")];
    symlinkSync(folder, link);
    pretendPlatform("win32");
    const { listen } = Server.prototype;
    const spy = vi.spyOn(Server.prototype, "listen").mockImplementation(function ({ path }, done) {
      expect(path).toContain("\\\\.\\pipe\\");
      return listen.call(this, `\0${path}`, done);
    });
    onTestFinished(() => spy.mockRestore());
    await openDir(folder);
    await openDir(testFolder());
    expect(await errorCodeOf(openDir(link))).toBe("DATA_DIR_IN_USE");
  });

  test("when eight callers open the same data directory concurrently, exactly one succeeds", async () => {
    const folder = testFolder();
    const opened = await Promise.allSettled(Array.from({ length: 8 }, () => openDir(folder)));
    expect(opened.filter(({ status }) => status === "fulfilled")).toHaveLength(1);
  });

  test("opening a data directory takes over the lock socket that a dead process left behind", async () => {
    const folder = testFolder();
    await leaveSocket(join(folder, "lock"));
    await openDir(folder);
    expect(await errorCodeOf(new DataDir(folder, MAX_BYTES).open())).toBe("DATA_DIR_IN_USE");
  });

  test("opening a data directory takes over a stale lock, even if another process was killed in the middle of its own takeover", async () => {
    const folder = testFolder();
    await leaveSocket(join(folder, "lock"));
    await leaveSocket(join(folder, "lock.turn"));
    await openDir(folder);
    expect(readdirSync(folder)).toEqual(["lock"]);
  });

  test("when eight callers concurrently open a data directory in which a dead process left its lock, exactly one succeeds", async () => {
    const folder = testFolder();
    await leaveSocket(join(folder, "lock"));
    const opened = await Promise.allSettled(Array.from({ length: 8 }, () => openDir(folder)));
    expect(opened.filter(({ status }) => status === "fulfilled")).toHaveLength(1);
    expect(readdirSync(folder)).toEqual(["lock"]);
  });

  test("a data directory's lock is taken over only after its socket has refused connections for 75 ms", async () => {
    const folder = testFolder();
    const lock = join(folder, "lock");
    useFakeTimers();
    for (const listensAfterMs of [75, 50]) {
      await leaveSocket(lock);
      const opening = openDir(folder);
      for (let passedMs = 0; passedMs < listensAfterMs; passedMs += 25) {
        while (vi.getTimerCount() === 0) await nextTurn();
        vi.advanceTimersByTime(25);
      }
      if (listensAfterMs === 75) {
        await (await opening).close();
        continue;
      }
      while (vi.getTimerCount() === 0) await nextTurn();
      unlinkSync(lock);
      const other = createServer().listen(lock);
      onTestFinished(() => void other.close());
      vi.advanceTimersByTime(25);
      expect(await errorCodeOf(opening)).toBe("DATA_DIR_IN_USE");
    }
  });

  test("opening a data directory fails with advice if the lock's path is not a socket, and leaves the file at that path unchanged", async () => {
    needsPosix("symbolic links");
    const folder = testFolder();
    const elsewhere = testFolder();
    await openDir(elsewhere);
    const path = join(folder, "lock");
    symlinkSync(join(elsewhere, "lock"), path);
    const message = `${path} is in the place of the lock, and is not a peer's lock: remove it`;
    await expect(new DataDir(folder, MAX_BYTES).open()).rejects.toThrow(message);
    unlinkSync(path);
    writeFileSync(path, "of somebody else");
    await expect(new DataDir(folder, MAX_BYTES).open()).rejects.toThrow(message);
    expect(readFileSync(path, "utf8")).toBe("of somebody else");
  });

  test("opening a data directory fails with the system's error if the directory cannot be created", async () => {
    const path = join(testFolder(), "file");
    writeFileSync(path, "");
    await expect(new DataDir(path, MAX_BYTES).open()).rejects.toMatchObject({ code: "EEXIST" });
  });
});
