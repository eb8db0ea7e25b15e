// The type of the streams that applications read with `for await`.

/**
 * An `AsyncIterableIterator` whose final value is `undefined`. Read it with `for await`. It is a separate type because
 * `AsyncIterableIterator` has no return type parameter before TypeScript 5.6.
 */
export interface AsyncItems<Item> extends AsyncIterator<Item, undefined> {
  /** Returns this iterator, so that it can be used in `for await`. */
  [Symbol.asyncIterator](): AsyncItems<Item>;
}
