// The size of the HTTP/2 flow-control windows for streams and connections. The default window of 64 KiB allows only 200
// KB/s at a round trip of 300 ms, so a long member list would delay the frames behind it.

/**
 * The HTTP/2 flow-control window. It can be large, because a window reserves no memory, and incoming data rarely piles
 * up: it is read by the next event-loop iteration.
 */
export const WINDOW_BYTES = 1_048_576;
