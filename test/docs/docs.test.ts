// The documents say what the code says: error codes, reasons and commands.

import { readdirSync, readFileSync } from "node:fs";
import { GOSSIP_ERROR_CODES, REJECTION_REASONS } from "gossip";
import { describe, expect, test } from "vitest";
import { AdminService } from "../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { tableRows } from "../support/markdown.js";

const ROOT = new URL("../../", import.meta.url);

function read(path: string): string {
  return readFileSync(new URL(path, ROOT), "utf8");
}

function firstCells(rows: readonly string[][]): (string | undefined)[] {
  return rows.map((cells) => cells[0]);
}

describe("docs/ERRORS.md", () => {
  const rows = tableRows(read("docs/ERRORS.md"), "code");

  test("lists exactly the codes of GossipError, in their order", () => {
    expect(firstCells(rows)).toEqual([...GOSSIP_ERROR_CODES]);
  });

  test("says of each what happened and what to do", () => {
    for (const [code, ...texts] of rows) {
      expect(
        texts.map((text) => text.length > 10),
        code,
      ).toEqual([true, true]);
    }
  });
});

describe("docs/LIMITS.md", () => {
  const markdown = read("docs/LIMITS.md");

  test("lists exactly the reasons for rejection", () => {
    expect(firstCells(tableRows(markdown, "reason"))).toEqual([...REJECTION_REASONS]);
  });
});

describe("docs/SECURITY.md", () => {
  const markdown = read("docs/SECURITY.md");
  const attackers = [
    "on the network",
    "at the port",
    "as a member",
    "with a certificate",
    "as an operator",
  ];

  test.each(attackers)("names a test for each thing that one can do %s", (attacker) => {
    const rows = tableRows(markdown, attacker);
    expect(rows.length).toBeGreaterThan(1);
    for (const [what = "", , held = ""] of rows) {
      const [, file = "", title = ""] = /^(\S+\.test\.ts): "(.+)"$/.exec(held) ?? [];
      expect(file, what).not.toBe("");
      expect(read(file), what).toContain(title);
    }
  });
});

describe("docs/ADMIN.md", () => {
  const markdown = read("docs/ADMIN.md");

  test("lists exactly the paths that can be read, and their methods", () => {
    const documented = tableRows(markdown, "path").map(([path, method]) => [path, method]);
    const code = read("src/agent/admin/plain-routes.ts");
    const routes = Array.from(
      code.matchAll(/Route\(\s*"([^"]+)",\s*method\.(\w)(\w+)/g),
      ([, path, first = "", rest = ""]) => [path, first.toUpperCase() + rest],
    );
    expect(routes.length).toBeGreaterThan(0);
    expect(documented).toEqual(routes);
  });

  test("calls only methods that there are", () => {
    const called = Array.from(
      markdown.matchAll(/(?:^call |AdminService\/)(\w+)/gm),
      ([, name]) => name,
    );
    const names = AdminService.methods.map((method) => method.name);
    expect(called.length).toBeGreaterThan(0);
    expect(names).toEqual(expect.arrayContaining(called));
  });
});

describe("commands in the documents", () => {
  const { scripts } = JSON.parse(read("package.json")) as { scripts: Record<string, string> };
  const documents = [
    ...readdirSync(ROOT).filter((name) => name.endsWith(".md")),
    ...readdirSync(new URL("docs/", ROOT))
      .filter((name) => name.endsWith(".md"))
      .map((name) => `docs/${name}`),
  ];

  test.each(["npm ci && npm run demo", "npm ci && npm test"])(
    "README.md has the line `%s`",
    (command) => {
      const lines = read("README.md").split("\n");
      expect(lines).toContain(command);
    },
  );

  test.each(documents)("the npm scripts that %s names exist", (document) => {
    const text = read(document);
    const named = Array.from(text.matchAll(/\bnpm run ([\w:-]+)/g), ([, script]) => script);
    if (/\bnpm (test|t)\b/.test(text)) named.push("test");
    expect(Object.keys(scripts)).toEqual(expect.arrayContaining(named));
  });
});
