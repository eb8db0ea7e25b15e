// Matches Redis glob patterns against names that hold one byte per character. Each part between two stars has a fixed
// length and is searched for only once, so a match takes O(name length × pattern length).

/**
 * Matches one token: an escaped byte, a character class (possibly unterminated), or any other byte. As in Redis, `]`
 * may be the end of a range.
 */
const TOKEN = /\\(.)|\[(\^?)((?:\\.|[^\]]-.|[^\]])*)\]?|./gs;
const CLASS_ITEM = /\\(.)|(.)-(.)|./gs;

/** Compiles a pattern into a function that tests a channel name or a key. */
export function globTest(pattern: string): (name: string) => boolean {
  const parts: string[][] = [[]];
  for (const token of pattern.matchAll(TOKEN)) {
    if (token[0] === "*") parts.push([]);
    else parts.at(-1)?.push(sourceOf(token));
  }
  const last = parts.pop() ?? [];
  const end = new RegExp(last.join(""), "y");
  const searches = parts.map((part, index) => new RegExp(part.join(""), index === 0 ? "y" : "g"));
  return (name) => {
    // In Redis, not even a star matches the empty name.
    if (name === "") return pattern === "";
    let position = 0;
    for (const search of searches) {
      search.lastIndex = position;
      if (!search.test(name)) return false;
      position = search.lastIndex;
    }
    end.lastIndex = name.length - last.length;
    const fits = searches.length === 0 ? end.lastIndex === 0 : end.lastIndex >= position;
    return fits && end.test(name);
  };
}

/** Converts a token into the source of a regular expression that matches one byte. */
function sourceOf([token, escaped, negation, items]: RegExpMatchArray): string {
  if (token === "?") return "[^]";
  if (items === undefined) return literal(escaped ?? token);
  const ranges = Array.from(
    items.matchAll(CLASS_ITEM),
    ([item, byte = item, from = byte, to = byte]) => [from, to].sort().map(literal).join("-"),
  );
  return `[${negation}${ranges.join("")}]`;
}

function literal(byte: string): string {
  return `\\u${byte.charCodeAt(0).toString(16).padStart(4, "0")}`;
}
