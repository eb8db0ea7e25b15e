// Finds the part that distinguishes each name from the others, such as the suffix of a pod's name.

/**
 * A member's name, split around `key`, the word that distinguishes it from other names. Shortening the name always
 * keeps `key`.
 */
export interface NameParts {
  readonly head: string;
  readonly key: string;
  readonly rest: string;
}

const MAX_KEY_CHARACTERS = 12;

/** Splits each name into parts. Its `key` is the word in which it first differs from the most similar other name. */
export function namePartsOf(names: Iterable<string>): Map<string, NameParts> {
  const sorted = [...new Set(names)].sort();
  return new Map(
    sorted.map((name, index) => {
      const shared = [sorted[index - 1], sorted[index + 1]].map((other) =>
        sharedLength(name, other),
      );
      return [name, partsAt(name, Math.min(Math.max(...shared), name.length - 1))];
    }),
  );
}

function sharedLength(name: string, other = ""): number {
  let length = 0;
  while (length < name.length && name[length] === other[length]) length += 1;
  return length;
}

function partsAt(name: string, at: number): NameParts {
  const before = /[^-_.:/ ]{0,8}$/u.exec(name.slice(0, at))?.[0] ?? "";
  const start = at - before.length;
  const [key = ""] = /^.[^-_.:/ ]*/su.exec(name.slice(start)) ?? [];
  const end = start + Array.from(key).slice(0, MAX_KEY_CHARACTERS).join("").length;
  return { head: name.slice(0, start), key: name.slice(start, end), rest: name.slice(end) };
}

/**
 * Shortens a name to about `length` characters. It keeps the distinguishing word `key`, and as much of the name's
 * beginning as fits.
 */
export function shortName({ head, key, rest }: NameParts, length: number): string {
  const whole = head + key + rest;
  if (whole.length <= length) return whole;
  const begin = (text: string, count: number): string => Array.from(text).slice(0, count).join("");
  if (head.length + key.length < length) return `${begin(whole, length - 1)}…`;
  const kept = begin(head, Math.max(0, length - key.length - 1));
  // Drop the partial word at the end of the kept beginning, because a cut between two words reads better than a cut
  // within a word.
  return `${kept.replace(/[-_.:/ ][^-_.:/ ]*$/, "")}…${key}${rest === "" ? "" : "…"}`;
}
