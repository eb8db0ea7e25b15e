// The size of the HTTP/2 flow-control windows for streams and connections. The default window of 64 KiB allows only 200
// KB/s at a round trip of 300 ms, so a long member list would delay the frames behind it.

/**
 * The HTTP/2 flow-control window. It can be large, because a window reserves no memory. Incoming data is normally read
 * in the same or the next event-loop iteration. The exception is a call from an admin tool that is handled slowly.
 */
export const WINDOW_BYTES = 1_048_576;
