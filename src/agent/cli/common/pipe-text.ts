// Reads a pipe that a user names in place of a file, as in `--config <(envsubst < agent.yaml)`.

import { constants } from "node:fs";
import { open, stat } from "node:fs/promises";
import { devNull } from "node:os";
import { pause, savedText, thrownCode } from "gossip/internal/peer.js";

const POLL_MS = 10;
/**
 * How many times a named pipe is polled for a writer before the read fails, which amounts to two seconds. Once a writer
 * has opened the pipe, there is no time limit.
 */
const POLLS_FOR_WRITER = 200;

/**
 * Reads a pipe or the null device, and returns its text or a description of the problem. Returns undefined for any
 * other kind of path.
 */
export async function pipeText(
  path: string,
  maxBytes: number,
): Promise<{ type: "text"; text: string } | { type: "fault"; fault: string } | undefined> {
  if (path === devNull) return { type: "text", text: "" };
  if (!(await stat(path).catch(() => undefined))?.isFIFO()) return undefined;
  // Open the pipe in non-blocking mode, because a blocking read would occupy a thread that not even `process.exit` can
  // stop.
  const pipe = await open(path, constants.O_RDONLY | constants.O_NONBLOCK);
  try {
    const buffer = Buffer.alloc(maxBytes + 1);
    let length = 0;
    for (let polls = 0, hadWriter = false; length <= maxBytes;) {
      const read = await pipe
        .read(buffer, length, buffer.length - length)
        .catch((error: unknown) => {
          if (thrownCode(error) !== "EAGAIN") throw error;
        });
      const isAtEnd = read?.bytesRead === 0;
      if (isAtEnd && hadWriter)
        return { type: "text", text: savedText(buffer.subarray(0, length)) };
      if (isAtEnd && ++polls > POLLS_FOR_WRITER) {
        return { type: "fault", fault: "is a pipe, not a regular file, and nothing writes to it" };
      }
      hadWriter ||= !isAtEnd;
      if (read === undefined || isAtEnd) await pause(POLL_MS);
      else length += read.bytesRead;
    }
    return { type: "fault", fault: `is larger than ${maxBytes} bytes` };
  } finally {
    await pipe.close();
  }
}
