// Matches topic names against subscriptions. As in NATS, dots separate the tokens of a name, `*` in a pattern
// stands for one token, and a final `>` for one or more.

/** The topic name, or the pattern of topic names, that a subscription listens to. */
export interface Selector {
  readonly name: string;
  /** False if `name` is a topic's literal name, whatever characters it has. */
  readonly isPattern: boolean;
}

interface TrieNode<Value> {
  children: Map<string, TrieNode<Value>> | undefined;
  values: Set<Value> | undefined;
}

const NO_VALUES: readonly never[] = [];

/** Returns a description of what is wrong with a pattern, or undefined if it is well-formed. */
export function patternFault(pattern: string): string | undefined {
  const tokens = pattern.split(".");
  if (tokens.includes("")) return "it has an empty token";
  if (tokens.slice(0, -1).includes(">")) return '">" must be its last token';
  const mixed = tokens.find((token) => token.length > 1 && /[*>]/u.test(token));
  return mixed === undefined ? undefined : `a wildcard must be a whole token, unlike in "${mixed}"`;
}

/** Converts a well-formed pattern to a selector. A pattern without wildcards selects a single topic. */
export function selectorOf(pattern: string): Selector {
  return { name: pattern, isPattern: /[*>]/u.test(pattern) };
}

/**
 * Stores values under topic names or wildcard patterns (selectors), and finds the values whose name or pattern matches
 * a given topic.
 */
export class SelectorIndex<Value> {
  readonly #exact = new Map<string, Set<Value>>();
  readonly #root: TrieNode<Value> = { children: undefined, values: undefined };

  /** The number of selectors that are literal topic names. */
  get exactCount(): number {
    return this.#exact.size;
  }

  hasExact(topic: string): boolean {
    return this.#exact.has(topic);
  }

  /**
   * Adds a value under a topic name or pattern. Returns true if no other value is stored under that name or pattern.
   */
  add({ name, isPattern }: Selector, value: Value): boolean {
    if (!isPattern) return this.#exact.getOrInsert(name, new Set()).add(value).size === 1;
    let node = this.#root;
    for (const token of name.split(".")) {
      node.children ??= new Map();
      node = node.children.getOrInsert(token, { children: undefined, values: undefined });
    }
    node.values ??= new Set();
    return node.values.add(value).size === 1;
  }

  /**
   * Removes a value from a topic name or pattern. Returns true if it was the last value stored under that name or
   * pattern.
   */
  delete({ name, isPattern }: Selector, value: Value): boolean {
    if (isPattern) return deleteBelow(this.#root, name.split("."), value);
    const values = this.#exact.get(name);
    return values?.delete(value) === true && values.size === 0 && this.#exact.delete(name);
  }

  /**
   * Returns the values of all selectors that match the topic. A value stored under several matching selectors is
   * returned once for each.
   */
  match(topic: string): readonly Value[] {
    const exact = this.#exact.get(topic);
    if (this.#root.children === undefined) return exact === undefined ? NO_VALUES : [...exact];
    const found = [...(exact ?? NO_VALUES)];
    collect(this.#root, topic.split("."), 0, found);
    return found;
  }
}

function collect<Value>(
  node: TrieNode<Value> | undefined,
  tokens: readonly string[],
  depth: number,
  found: Value[],
): void {
  if (node === undefined) return;
  const token = tokens[depth];
  const ending = token === undefined ? node : node.children?.get(">");
  for (const value of ending?.values ?? NO_VALUES) found.push(value);
  if (token === undefined) return;
  collect(node.children?.get("*"), tokens, depth + 1, found);
  if (token !== "*" && token !== ">") collect(node.children?.get(token), tokens, depth + 1, found);
}

function deleteBelow<Value>(
  node: TrieNode<Value>,
  [token, ...rest]: readonly string[],
  value: Value,
): boolean {
  if (token === undefined) {
    if (node.values?.delete(value) !== true || node.values.size > 0) return false;
    node.values = undefined;
    return true;
  }
  const child = node.children?.get(token);
  if (child === undefined) return false;
  const isLast = deleteBelow(child, rest, value);
  if (child.values === undefined && child.children === undefined) node.children?.delete(token);
  if (node.children?.size === 0) node.children = undefined;
  return isLast;
}
