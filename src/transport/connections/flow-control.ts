// The HTTP/2 flow-control windows of streams and connections. The default of 64 KiB per round trip allows 200
// KB/s at 300 ms, which would delay the frames behind a long list.

/**
 * A large window reserves no memory. Incoming data is read in the same or the next event-loop iteration, unless a
 * tool's call is slow.
 */
export const WINDOW_BYTES = 1_048_576;
