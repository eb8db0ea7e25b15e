// The layout of a reference page. The plugin's default layout gives each parameter list, result and tag a heading.
// This one gives a call one heading, its signature and its comment, and gives a property one table row.

import { readFileSync } from "node:fs";
import { posix } from "node:path";
import {
  type Comment,
  type CommentDisplayPart,
  type DeclarationReflection,
  type Reflection,
  ReflectionKind,
  type SomeType,
  type UnionType,
} from "typedoc";
import {
  type MarkdownPageEvent,
  MarkdownTheme,
  MarkdownThemeContext,
} from "typedoc-plugin-markdown";
import { GOSSIP_ERROR_CODES } from "../../src/base/core/errors.js";
import { code, table } from "../documents/sections.js";
import {
  commentedFieldsIn,
  declarationText,
  nameOf,
  propertyType,
  referencesIn,
  signatureText,
  typeParametersText,
  typesOf,
  typeText,
} from "./declarations.js";
import { API_FOLDER, PAGES } from "./pages.js";
import { headingOf, isMethod, subclassOf } from "./router.js";

const MAIN_EXPORTS = [
  "Peer",
  "PeerOptions",
  "Store",
  "Topic",
  "Shards",
  "SharedMap",
  "Presence",
  "Member",
  "PeerHealth",
  "PeerStats",
  "Simulator",
];
const ERROR_CODE = new RegExp(`\\b(${GOSSIP_ERROR_CODES.join("|")})\\b`, "g");
const MANUAL_PATH = /\bdocs\/[\w/-]+\.md(#[\w-]+)?/g;

export class CompactTheme extends MarkdownTheme {
  override render(page: MarkdownPageEvent<DeclarationReflection>): string {
    const blocks = new PageLayout(this, page, this.application.options).blocks(page.model);
    return `${blocks.filter(Boolean).join("\n\n")}\n`;
  }

  override getNavigation() {
    return [];
  }
}

/** Each method returns blocks of Markdown. An empty block is left out. */
class PageLayout extends MarkdownThemeContext {
  blocks({ name, children }: DeclarationReflection): string[] {
    const { title, subject, entryPoint, guide } = PAGES.find((page) => page.name === name);
    const reExports = children.filter((child) => child.isReference());
    const own = children.filter((child) => !child.isReference());
    const current = own.sort((a, b) => rankOf(a) - rankOf(b) || byName(a, b));
    return [
      "<!-- Generated from the doc comments by `npm run generate`. Do not edit. -->",
      `# ${title}`,
      `${subject} Import from ${code(entryPoint)}. Manual: ${manualLink(`docs/${guide}.md`)}. The [API index](../api.md) lists the other pages.`,
      this.#links("Contents", current.length > 3 ? current : []),
      this.#links(
        "Also exported",
        reExports.map((child) => child.getTargetReflectionDeep()),
      ),
      ...current.flatMap((child) => [`## ${headingOf(child)}`, ...this.#export(child)]),
    ];
  }

  #export(model: DeclarationReflection): string[] {
    if (model.kindOf(ReflectionKind.Function)) return this.#call(model);
    const head = headingOf(model) + typeParametersText(model);
    if (model.type !== undefined) return this.#alias(model, head);
    const members = model.children ?? [];
    if (subclassOf(model))
      return [...this.#comment(model.comment), this.#links("Members", members)];
    const methods = members
      .filter(isMethod)
      .sort((a, b) => a.flags.isInherited - b.flags.isInherited);
    // Our own base types are not named, because their members are listed here.
    const bases = (model.extendedTypes ?? []).filter(
      (base) => base.package !== "gossip" && !["Omit", "Pick"].includes(base.name),
    );
    const declaration = bases.length > 0 ? `${head} extends ${bases.join(", ")}` : head;
    return [
      declaration === headingOf(model) ? "" : codeBlock(declaration),
      ...this.#comment(model.comment),
      this.#properties(members.filter((member) => !isMethod(member))),
      this.#links("Methods", methods.length > 4 ? methods.toSorted(byName) : []),
      ...methods.flatMap((method) => [`### ${headingOf(method)}`, ...this.#call(method)]),
    ];
  }

  #alias({ type, comment, kind }: DeclarationReflection, head: string): string[] {
    if (type.elementSummaries)
      return [...this.#comment(comment), table(["value", "meaning"], this.#values(type))];
    const values = type.target?.elements;
    if (values) return [...this.#comment(comment), `**Values:** ${values.map(code).join(", ")}`];
    return [
      codeBlock(declarationText(kind === ReflectionKind.Variable ? `${head}:` : `${head} =`, type)),
      ...this.#comment(comment),
      this.#properties(commentedFieldsIn(type)),
      this.#links("Types", referencesIn([type])),
    ];
  }

  #values({ types, elementSummaries }: UnionType): string[][] {
    return types.map((type, index) => [
      this.#type(type),
      oneLine(this.#text(elementSummaries[index])),
    ]);
  }

  #call({ signatures, comment, parent }: DeclarationReflection): string[] {
    const texts = signatures.map(signatureText);
    const distinct = signatures.filter((_, index) => texts.indexOf(texts[index]) === index);
    // Overloads with the same comment share one code block.
    const overloads = new Map<string, string[]>();
    let text = this.#comment(comment).join("\n\n");
    for (const signature of distinct) {
      text = this.#comment(signature.comment).join("\n\n") || text;
      overloads.getOrInsert(text, []).push(signatureText(signature));
    }
    return [
      ...[...overloads].flatMap(([about, lines]) => [codeBlock(lines.join("\n")), about]),
      this.#links(
        "Types",
        referencesIn(distinct.flatMap(typesOf)).filter((type) => type !== parent),
      ),
    ];
  }

  #properties(properties: readonly DeclarationReflection[]): string {
    const rowsOf = (property: DeclarationReflection, prefix: string): string[][] => [
      [
        code(`${prefix}${property.name}${property.flags.isOptional ? "?" : ""}`),
        this.#type(propertyType(property)),
        oneLine(this.#comment(commentOf(property)).join(" ")),
      ],
      ...commentedFieldsIn(property.type).flatMap((field) =>
        rowsOf(field, `${prefix}${property.name}.`),
      ),
    ];
    const rows = properties.flatMap((property) => rowsOf(property, ""));
    return rows.length > 0 ? table(["property", "type", "meaning"], rows) : "";
  }

  /** One code span is easier to read than the plugin's span for each word, so that form is used only for its links. */
  #type(type: SomeType): string {
    if (!referencesIn([type]).some((target) => this.router.hasUrl(target)))
      return code(typeText(type));
    return oneLine(this.partials.someType(type))
      .replaceAll("\\|", "|")
      .replace(/^\| /, "")
      .replaceAll("\\<`ArrayBufferLike`\\>", "");
  }

  #comment(comment: Comment | undefined): string[] {
    if (comment === undefined) return [];
    const tagged = (tag: `@${string}`) =>
      comment.getTags(tag).map(({ content }) => this.#text(content));
    return [
      this.#text(comment.summary),
      ...tagged("@returns").map((text) => `**Returns:** ${text}`),
      // The index says that each code belongs to a GossipError.
      ...tagged("@throws").map(
        (text) =>
          `**[Errors](../api.md#errors):** ${text.replace(/^\S*GossipError\S*\s/, "").replace(/\.?$/, ".")}`,
      ),
    ];
  }

  #text(parts: readonly CommentDisplayPart[]): string {
    return this.helpers.getCommentParts(
      parts.map((part) => {
        if (part.kind === "inline-tag") return { ...part, tag: "@linkcode" };
        if (part.kind !== "text") return part;
        return {
          ...part,
          text: part.text.replace(ERROR_CODE, code).replace(MANUAL_PATH, manualLink),
        };
      }),
    );
  }

  #links(label: string, targets: readonly Reflection[]): string {
    const links = targets
      .filter((target) => this.router.hasUrl(target))
      .map((target) => `[${code(nameOf(target))}](${this.urlTo(target)})`);
    return links.length > 0 ? `**${label}:** ${links.join(", ")}` : "";
  }
}

/** A page begins with its main export. Functions, classes and options follow, and then the other types. */
function rankOf({ kind, name }: Reflection): number {
  if (MAIN_EXPORTS.includes(name)) return 0;
  if (kind === ReflectionKind.Function) return 1;
  if (kind === ReflectionKind.Class) return 2;
  return name.endsWith("Options") ? 3 : 4;
}

function byName(a: Reflection, b: Reflection): number {
  return a.name.localeCompare(b.name, "en");
}

function commentOf(model: DeclarationReflection): Comment | undefined {
  return (
    model.comment ??
    (model.getSignature ?? model.signatures?.[0] ?? model.type?.declaration?.signatures?.[0])
      ?.comment
  );
}

function manualLink(path: string): string {
  const [file, anchor] = path.split("#");
  const title = anchor?.replaceAll("-", " ") ?? /^# (.+)/m.exec(readFileSync(file, "utf8"))[1];
  return `[${title}](${posix.relative(API_FOLDER, path)})`;
}

/** Signatures are marked `typescript`, because the tests compile every `ts` block as a program. */
function codeBlock(text: string): string {
  return `\`\`\`typescript\n${text}\n\`\`\``;
}

function oneLine(text: string): string {
  return text.replace(/\s+/g, " ").trim();
}
