// Checks that the example config file in docs/reference/command.md is valid, and that every command has examples in its
// help.

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { commandsOf } from "../../../scripts/documents/cli-tables.js";
import { program } from "../../../src/agent/cli/program.js";
import { gossip } from "../../support/command.js";
import { DOCUMENTS, filesBelow, read } from "../../support/markdown.js";

const MARKDOWN = read("docs/reference/command.md");
const COMMANDS = commandsOf(program(), "gossip");

describe("docs/reference/command.md", () => {
  test("the example config file in docs/reference/command.md passes `gossip agent --check`", async () => {
    const [, yaml = ""] = /```yaml\n(.*?)```/s.exec(MARKDOWN) ?? [];
    const folder = mkdtempSync(join(tmpdir(), "gossip-docs-"));
    const path = join(folder, "gossip.yaml");
    writeFileSync(path, yaml);
    const ended = await gossip(["agent", "--config", path, "--check"], {
      env: { GOSSIP_ADVERTISE: "10.0.0.1", GOSSIP_KEYS: Buffer.alloc(32, 1).toString("base64") },
    });
    rmSync(folder, { recursive: true });
    expect(ended).toMatchObject({ code: 0, stderr: "" });
    expect(ended.stdout).toMatch(/^metadata +zone=eu-1 port=8080 /m);
  });
});

test("no document, deployment file or message runs the command in a form that may download another package", () => {
  const mayDownload = /\b(npx|bunx|dlx|npm exec)(?! --no )( -[-\w]+)* gossip\b/;
  const files = [...DOCUMENTS, ...["deploy", "src", "dashboard"].flatMap(filesBelow)];
  expect(files.filter((path) => mayDownload.test(read(path)))).toEqual([]);
});

describe("--help", () => {
  test("`gossip --help` describes the product with the same sentence as package.json and the README", () => {
    const { description } = JSON.parse(read("package.json"));
    expect(program().description()).toBe(description);
    expect(read("README.md")).toContain(description);
  });

  test("`gossip --help` lists every command under a group heading", () => {
    expect(program().helpInformation()).not.toContain("\nCommands:");
  });

  test.each(COMMANDS)(
    "the help of `%s` shows examples and lists the exit codes",
    (name, command) => {
      let help = "";
      command.configureOutput({
        writeOut: (text) => {
          help += text;
        },
      });
      command.outputHelp();
      expect(help).toMatch(/^Examples:$/m);
      const words = name.replaceAll(" ", "\\s");
      expect(help).toMatch(new RegExp(`^ {2}\\$ .*${words}`, "m"));
      const [, codes = ""] = help.split("\nExit codes:\n");
      const listed = Array.from(codes.matchAll(/^ {2}(\d) {2}\S/gm), ([, code]) => Number(code));
      const asksAgent = [command, ...command.commands].some(({ options }) => {
        return options.some(({ long }) => long === "--timeout");
      });
      expect(listed).toEqual(asksAgent ? [0, 1, 2, 3, 4] : [0, 1, 2]);
    },
  );
});
