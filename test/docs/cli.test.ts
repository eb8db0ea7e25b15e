// docs/CLI.md describes each command of the tree. `npm run generate` writes its tables.

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Command } from "commander";
import { describe, expect, test } from "vitest";
import { commandsOf } from "../../scripts/documents/cli-tables.js";
import { program } from "../../src/agent/cli/program.js";
import { gossip } from "../support/command.js";

const MARKDOWN = readFileSync(new URL("../../docs/CLI.md", import.meta.url), "utf8");
const COMMANDS = commandsOf(program(), "gossip");

/** The text under the heading of that command, up to the next heading. */
function sectionOf(name: string): string {
  const [, section = ""] = MARKDOWN.split(`\n### ${name}\n`);
  return section.split(/\n##/)[0] ?? "";
}

function usageOf(name: string, command: Command): string {
  const texts = command.registeredArguments.map((argument) => {
    const text = argument.variadic ? `${argument.name()}...` : argument.name();
    return argument.required ? `<${text}>` : `[${text}]`;
  });
  return [name, ...texts].join(" ");
}

describe("docs/CLI.md", () => {
  test("has a section for each command, and for no other", () => {
    const headings = Array.from(MARKDOWN.matchAll(/^### (gossip .*)$/gm), ([, name]) => name);
    expect(headings).toEqual(COMMANDS.map(([name]) => name));
  });

  test.each(COMMANDS)("tells of %s what its help tells", (name, command) => {
    const section = sectionOf(name).replaceAll(/\s+/g, " ");
    expect(section.toLowerCase()).toContain(`${command.description().toLowerCase()}.`);
    if (command.commands.length === 0) expect(section).toContain(usageOf(name, command));
  });

  test("has a config file that is right", async () => {
    const [, yaml = ""] = /```yaml\n(.*?)```/s.exec(MARKDOWN) ?? [];
    const folder = mkdtempSync(join(tmpdir(), "gossip-docs-"));
    const path = join(folder, "gossip.yaml");
    writeFileSync(path, yaml);
    const ended = await gossip(["agent", "--config", path, "--check"]);
    rmSync(folder, { recursive: true });
    expect(ended).toMatchObject({ code: 0, stderr: "" });
    expect(ended.stdout).toMatch(/^metadata +zone=eu-1 port=8080 /m);
  });
});

describe("--help", () => {
  test.each(COMMANDS)("of %s teaches by examples, and lists exit codes", (name, command) => {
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
  });
});
