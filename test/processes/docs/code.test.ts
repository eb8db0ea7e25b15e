// Checks that every `ts` code block in the documents compiles, and that the CLI commands in their shell blocks exist
// and accept the flags shown.

import { fileURLToPath } from "node:url";
import type { Command } from "commander";
import ts from "typescript";
import { describe, expect, test } from "vitest";
import { program } from "../../../src/agent/cli/program.js";
import { API_PAGES, blocksOf, DOCUMENTS, exists, read } from "../../support/markdown.js";

const ROOT = fileURLToPath(new URL("../../../", import.meta.url));
const BLOCKS = new Map(
  DOCUMENTS.flatMap((document) => {
    return blocksOf(document, "ts").map((text, index) => {
      const assumesPeer = API_PAGES.includes(document) && !text.includes("const peer ");
      const code = assumesPeer ? `${text}declare const peer: import("gossip").Peer;` : text;
      return [`${document}, block ${index + 1}`, code] as const;
    });
  }),
);

/**
 * Type-checks each code block as if it were a file in this folder, and returns the errors of each block. A block
 * without imports gets an implicit import of `Peer`.
 */
function problemsOf(blocks: ReadonlyMap<string, string>): Map<string, string[]> {
  const { config } = ts.readConfigFile(`${ROOT}src/tsconfig.json`, ts.sys.readFile) as {
    readonly config: unknown;
  };
  const { options } = ts.parseJsonConfigFileContent(config, ts.sys, `${ROOT}src`);
  const host = ts.createCompilerHost(options);
  const nameOf = (title: string): string =>
    `${ROOT}test/processes/docs/${title.replace(/\W+/g, "-")}.ts`;
  const texts = new Map(
    Array.from(blocks, ([title, text]) => {
      const isWhole = /^import /m.test(text);
      return [nameOf(title), isWhole ? text : `import { Peer } from "gossip";\n${text}`];
    }),
  );
  const { getSourceFile, fileExists } = host;
  host.fileExists = (path) => texts.has(path) || fileExists(path);
  host.getSourceFile = (path, version, ...rest) => {
    const text = texts.get(path);
    if (text === undefined) return getSourceFile(path, version, ...rest);
    return ts.createSourceFile(path, text, version);
  };
  const compiled = ts.createProgram([...texts.keys()], options, host);
  return new Map(
    Array.from(blocks.keys(), (title) => {
      const file = compiled.getSourceFile(nameOf(title));
      const found = [
        ...compiled.getSyntacticDiagnostics(file),
        ...compiled.getSemanticDiagnostics(file),
      ];
      const said = found.map((one) => ts.flattenDiagnosticMessageText(one.messageText, " "));
      return [title, said];
    }),
  );
}

test("every `ts` code block in the documents compiles", { tags: "slow", timeout: 120_000 }, () => {
  expect(BLOCKS.size).toBeGreaterThan(5);
  // Add a deliberately wrong block. Its error proves that type errors are reported, and that the compiler options taken
  // from src/ are strict.
  const problems = problemsOf(
    new Map([...BLOCKS, ["wrong block", "const port: number = undefined;"]]),
  );
  expect([...problems].filter(([, said]) => said.length > 0)).toEqual([
    ["wrong block", ["Type 'undefined' is not assignable to type 'number'."]],
  ]);
});

/** Returns the arguments of each `gossip` command in a document's shell blocks. */
function commandsOf(document: string): string[][] {
  const lines = blocksOf(document, "sh").flatMap((block) => {
    return block.replaceAll("\\\n", " ").split("\n");
  });
  const given = lines.map((line) => {
    return /(?:^|\s)gossip (.+)/.exec(line.replace(/\s#.*$/, ""))?.[1] ?? "<none>";
  });
  // Skip lines with a `<placeholder>`, which the CLI could not parse.
  return given
    .filter((rest) => !rest.includes("<"))
    .map((rest) => wordsOf(rest.split(/\s(?:\||>|&&?|;)(?:\s|$)/)[0] ?? ""));
}

/** Splits a line into words as a shell would, keeping quoted text together. */
function wordsOf(line: string): string[] {
  const words = line.match(/(?:[^\s"']+|"[^"]*"|'[^']*')+/g) ?? [];
  return words.map((word) => word.replace(/["']/g, ""));
}

/** Returns the CLI program with every command's action replaced by a no-op. */
function idleProgram(): Command {
  const root = program();
  const idle = (command: Command): void => {
    command.exitOverride().configureOutput({ writeErr: () => {}, writeOut: () => {} });
    if (command.commands.length === 0) command.action(() => {});
    for (const each of command.commands) idle(each);
  };
  idle(root);
  return root;
}

describe.each(DOCUMENTS.filter((name) => commandsOf(name).length > 0))("%s", (document) => {
  const commands = commandsOf(document);

  test.each(commands.map((words) => [words.join(" "), words] as const))(
    "the CLI parses the documented command `gossip %s`",
    async (_, words) => {
      await expect(idleProgram().parseAsync(words, { from: "user" })).resolves.toBeDefined();
    },
  );
});

test("the scan of the documents for `gossip` commands finds more than 20, so the tests of those commands cannot pass vacuously", () => {
  expect(DOCUMENTS.flatMap(commandsOf).length).toBeGreaterThan(20);
});

test.each(DOCUMENTS)("every npm script and benchmark suite mentioned in %s exists", (document) => {
  const text = read(document);
  const { scripts } = JSON.parse(read("package.json"));
  const named = Array.from(text.matchAll(/\bnpm run (?:-s )?([\w:-]+)/g), ([, script]) => script);
  expect(Object.keys(scripts)).toEqual(expect.arrayContaining(named));
  const suites = Array.from(
    text.matchAll(/\bnpm run bench -- ([a-z][\w-]*)/g),
    ([, suite]) => suite,
  );
  expect(suites.filter((suite) => !exists(`bench/${suite}.ts`))).toEqual([]);
});

test.each(["npm ci && npm run demo", "npm ci && npm test"])(
  "CI runs the command `%s` that the README shows",
  (line) => {
    expect(read("README.md").split("\n")).toContain(line);
    expect(read(".ci/run").split("\n")).toContain(`step '${line}'`);
  },
);

test("the README's diff for migrating from Redis matches the program of the guide to sessions", () => {
  const lines = blocksOf("README.md", "diff")[0].match(/(?<=^[+ ]).+/gm);
  const guide = blocksOf("docs/guides/sessions.md", "js")[0].split("\n");
  expect(guide.filter((line) => lines.includes(line))).toEqual(lines);
});

test.each(["README.md", "docs/start/tutorial.md"])(
  "the install command in %s uses the tarball name that `npm pack` produces for the current version",
  (document) => {
    const { name, version } = JSON.parse(read("package.json"));
    expect(read(document).match(/\S+\.tgz/g)).toEqual([`./${name}-${version}.tgz`]);
  },
);
