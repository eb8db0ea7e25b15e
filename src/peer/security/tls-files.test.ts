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
  test("readTls reads a PEM file of exactly 1 MiB, and rejects a file that is one byte larger", async () => {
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
    ["spaces in place of line breaks", (pem) => Buffer.from(pem.replaceAll("\n", " "))],
    ["JSON quotes and escaped line breaks", (pem) => Buffer.from(JSON.stringify(pem))],
  ])(
    "readTls gives the same result for a PEM file saved with %s as for the unmodified file",
    async (_, saved) => {
      const clean = await (await TestAuthority.make()).issue();
      const material = { ca: saved(clean.ca), cert: saved(clean.cert), key: saved(clean.key) };
      expect(await readTls(material)).toEqual(await readTls(clean));
    },
  );

  test("readTls rejects /dev/zero as a key file, because it is a device and not a regular file", async () => {
    needsPosix("/dev/zero");
    const material = await (await TestAuthority.make()).issue();
    const error = await errorOf(readTls({ ...material, key: "/dev/zero" }));
    expect(error.message).toMatch(/^tls\.key \/dev\/zero is a device, not a regular file/);
  });
});
