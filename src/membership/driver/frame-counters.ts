// Counts the traffic on a peer's links, by kind of frame.

/** The kinds of frames of the native protocol. */
export type FrameKind =
  | "hello"
  | "probe"
  | "probe-answer"
  | "symbols-request"
  | "symbols"
  | "records-request"
  | "records"
  | "rumors"
  | "indirect-probe"
  | "indirect-result"
  | "goodbye"
  | "links-request"
  | "links"
  | "silent-original"
  | "messages";

/** A count for each kind of frame. */
export type FrameCounts = Record<FrameKind, number>;

/** Counts received and sent frames, and their bytes. */
export class FrameCounters {
  readonly framesIn = newFrameCounts();
  readonly framesOut = newFrameCounts();
  readonly bytesIn = newFrameCounts();
  readonly bytesOut = newFrameCounts();

  onReceived(kind: FrameKind, bytes: number): void {
    this.framesIn[kind] += 1;
    this.bytesIn[kind] += bytes;
  }

  onSent(kind: FrameKind, bytes: number): void {
    this.framesOut[kind] += 1;
    this.bytesOut[kind] += bytes;
  }

  /** A snapshot of the frame and byte counts in both directions. */
  get figures() {
    return {
      framesIn: { ...this.framesIn },
      framesOut: { ...this.framesOut },
      bytesIn: { ...this.bytesIn },
      bytesOut: { ...this.bytesOut },
    };
  }
}

function newFrameCounts(): FrameCounts {
  return {
    hello: 0,
    probe: 0,
    "probe-answer": 0,
    "symbols-request": 0,
    symbols: 0,
    "records-request": 0,
    records: 0,
    rumors: 0,
    "indirect-probe": 0,
    "indirect-result": 0,
    goodbye: 0,
    "links-request": 0,
    links: 0,
    "silent-original": 0,
    messages: 0,
  };
}
