// The type of what applications read with `for await`.

/** An `AsyncIterableIterator` that ends with `undefined`; TypeScript before 5.6 cannot say that. */
export interface AsyncItems<Item> extends AsyncIterator<Item, undefined> {
  /** Returns itself. */
  [Symbol.asyncIterator](): AsyncItems<Item>;
}
