// The HTTP/2 flow-control windows of streams and connections. The default of 64 KiB per round trip allows 200
// KB/s at 300 ms, which would delay the frames behind a long list.

/** Reserves no memory: incoming data is read in this turn or the next, unless a tool's call is slow. */
export const WINDOW_BYTES = 1_048_576;
