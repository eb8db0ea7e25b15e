// A FIFO queue that can also remove any entry in constant time. A Set offers both operations, but finding its first
// entry gets slower with each entry that was deleted before it.

/**
 * A node of the linked list. It is a class because V8 can pretenure object literals: if one queue had long-lived nodes,
 * V8 would allocate the nodes of all queues in the old generation, and removed nodes would keep their values alive
 * until a full garbage collection.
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

  /** Inserts a value at the front of the queue. */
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

  /** Removes a node, which must belong to this queue. */
  remove(node: QueueNode<Value>): void {
    const { previous, next } = node;
    // Clear the node's pointers. Otherwise a removed node in V8's old generation would keep all later nodes alive until
    // a full garbage collection.
    node.previous = undefined;
    node.next = undefined;
    if (previous === undefined) this.#first = next;
    else previous.next = next;
    if (next === undefined) this.#last = previous;
    else next.previous = previous;
    this.size -= 1;
  }

  /** Iterates from first to last. Do not remove nodes during the iteration. */
  *[Symbol.iterator](): Generator<Value> {
    for (let node = this.#first; node !== undefined; node = node.next) yield node.value;
  }

  findLast(isWanted: (value: Value) => boolean): Value | undefined {
    let node = this.#last;
    while (node !== undefined && !isWanted(node.value)) node = node.previous;
    return node?.value;
  }
}
