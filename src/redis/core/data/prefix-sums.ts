// A Fenwick tree: the sums of the first numbers of a list, with changes and searches in logarithmic time.

export class PrefixSums {
  /** Entry `n` has the sum of the `n & -n` numbers that end with the n-th. */
  readonly #tree: number[];

  /** No number may be negative. */
  constructor(numbers: readonly number[]) {
    const tree = [0, ...numbers];
    for (let node = 1; node < tree.length; node += 1) {
      const parent = node + (node & -node);
      if (parent < tree.length) tree[parent] = (tree[parent] as number) + (tree[node] as number);
    }
    this.#tree = tree;
  }

  add(index: number, change: number): void {
    const tree = this.#tree;
    for (let node = index + 1; node < tree.length; node += node & -node)
      tree[node] = (tree[node] as number) + change;
  }

  sumOfFirst(count: number): number {
    let sum = 0;
    for (let node = count; node > 0; node -= node & -node) sum += this.#tree[node] as number;
    return sum;
  }

  /** Returns how many numbers from the start add up to at most `limit`. */
  countWithin(limit: number): number {
    const tree = this.#tree;
    let [count, left] = [0, limit];
    for (let step = 1 << (31 - Math.clz32(tree.length)); step > 0; step >>= 1) {
      const sum = tree[count + step] ?? Infinity;
      if (sum > left) continue;
      count += step;
      left -= sum;
    }
    return count;
  }
}
