import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { TestAuthority } from "../../../test/support/certificates.js";
import { testFolder } from "../../../test/support/folder.js";
import { errorOf } from "../../../test/support/peers.js";
import { needsPosix } from "../../../test/support/platform.js";
import { readTls } from "./tls-files.js";

const MAX_PEM_BYTES = 1_048_576;

describe("a PEM file", () => {
  test("is read up to the size limit, and refused one byte above it", async () => {
    const material = await (await TestAuthority.make()).issue();
    const ca = join(testFolder(), "ca.pem");
    writeFileSync(ca, material.ca.padEnd(MAX_PEM_BYTES, "\n"));
    expect((await readTls({ ...material, ca })).ca.trim()).toBe(material.ca.trim());
    writeFileSync(ca, material.ca.padEnd(MAX_PEM_BYTES + 1, "\n"));
    const error = await errorOf(readTls({ ...material, ca }));
    expect(error.code).toBe("INVALID_TLS");
    expect(error.message).toBe(`tls.ca ${ca} is larger than 1 MiB: name the right file`);
  });

  test.each<[string, (pem: string) => Buffer]>([
    ["a byte-order mark", (pem) => Buffer.from(`\ufeff${pem}`)],
    ["UTF-16", (pem) => Buffer.from(`\ufeff${pem}`, "utf16le")],
    ["indented CRLF lines", (pem) => Buffer.from(pem.replaceAll("\n", "\r\n  "))],
    ["one line", (pem) => Buffer.from(pem.replaceAll("\n", " "))],
    ["escaped line ends", (pem) => Buffer.from(JSON.stringify(pem))],
  ])("saved with %s is read the same as the original file", async (_, saved) => {
    const clean = await (await TestAuthority.make()).issue();
    const material = { ca: saved(clean.ca), cert: saved(clean.cert), key: saved(clean.key) };
    expect(await readTls(material)).toEqual(await readTls(clean));
  });

  test("that is an endless device is refused without being read", async () => {
    needsPosix("/dev/zero");
    const material = await (await TestAuthority.make()).issue();
    const error = await errorOf(readTls({ ...material, key: "/dev/zero" }));
    expect(error.message).toMatch(/^tls\.key \/dev\/zero is a device, not a regular file/);
  });
});
