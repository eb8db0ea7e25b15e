// A first-in, first-out queue whose entries can also be removed in constant time. A Set does both, but finding
// its first entry takes longer with each one that was deleted before it.

/**
 * The position of a value in a queue. It is no object literal: after one slow queue, V8 would allocate the nodes of all
 * queues in the old generation, where they keep their values alive.
 */
class QueueNode<Value> {
  declare readonly value: Value;
  declare previous: QueueNode<Value> | undefined;
  declare next: QueueNode<Value> | undefined;

  constructor(value: Value, previous: QueueNode<Value> | undefined) {
    this.value = value;
    this.previous = previous;
    this.next = undefined;
  }
}

export type { QueueNode };

/** A doubly linked list. */
export class LinkedQueue<Value> {
  #first: QueueNode<Value> | undefined;
  #last: QueueNode<Value> | undefined;
  size = 0;

  get first(): Value | undefined {
    return this.#first?.value;
  }

  push(value: Value): QueueNode<Value> {
    const node = new QueueNode(value, this.#last);
    if (this.#last === undefined) this.#first = node;
    else this.#last.next = node;
    this.#last = node;
    this.size += 1;
    return node;
  }

  /** Puts a value before all others. */
  unshift(value: Value): void {
    const node = new QueueNode(value, undefined);
    node.next = this.#first;
    if (this.#first === undefined) this.#last = node;
    else this.#first.previous = node;
    this.#first = node;
    this.size += 1;
  }

  /** Removes the first value. */
  shift(): Value | undefined {
    const node = this.#first;
    if (node !== undefined) this.remove(node);
    return node?.value;
  }

  /** The node must be in this queue. */
  remove(node: QueueNode<Value>): void {
    const { previous, next } = node;
    // A dead node in the old generation would keep all later ones alive until a full collection.
    node.previous = undefined;
    node.next = undefined;
    if (previous === undefined) this.#first = next;
    else previous.next = next;
    if (next === undefined) this.#last = previous;
    else next.previous = previous;
    this.size -= 1;
  }

  /** Remove no node meanwhile. */
  *[Symbol.iterator](): Generator<Value> {
    for (let node = this.#first; node !== undefined; node = node.next) yield node.value;
  }

  findLast(isWanted: (value: Value) => boolean): Value | undefined {
    let node = this.#last;
    while (node !== undefined && !isWanted(node.value)) node = node.previous;
    return node?.value;
  }
}
