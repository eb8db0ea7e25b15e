// The HTTP/2 flow-control windows of streams and connections. The default of 64 KiB per round trip allows 200
// KB/s at 300 ms, which would delay the frames behind a long list.

/** Nothing is held for it: what comes is read at once, or in the next turn, unless a call of a tool is slow. */
export const WINDOW_BYTES = 1_048_576;
