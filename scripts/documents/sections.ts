// The generated parts of a document: each stands between two markers with its name.

/** Markdown by the name in its markers. */
export type Sections = Readonly<Record<string, string>>;

const SECTION = /(<!-- generated: (.+?) -->).*?(<!-- end generated -->)/gs;

/** Replaces every generated part. Throws unless the markers and the sections match. */
export function withSections(path: string, text: string, sections: Sections): string {
  for (const name of Object.keys(sections)) {
    const begin = `<!-- generated: ${name} -->`;
    if (!text.includes(begin)) throw new Error(`Add ${begin} <!-- end generated --> to ${path}.`);
  }
  return text.replace(SECTION, (_, begin: string, name: string, end: string) => {
    const section = sections[name];
    if (section === undefined) throw new Error(`Nothing generates "${name}" of ${path}.`);
    return [begin, section, end].join("\n\n");
  });
}

export function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  return [head, head.map(() => "---"), ...rows]
    .map((cells) => `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |`)
    .join("\n");
}

export function code(text: string): string {
  return `\`${text}\``;
}
