// Generates a statistics history for the mock agent, with values that fluctuate like a real agent's.

import type { MessageInitShape } from "@bufbuild/protobuf";
import { timestampFromMs } from "@bufbuild/protobuf/wkt";
import type { GetStatsHistoryResponseSchema } from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";

const EACH_SECOND_FOR_S = 600;
const THEN_EACH_S = 10;

/** Returns the samples since `cursor`: one per second for the last ten minutes, and one per ten seconds before that. */
export function mockHistory(
  startedMs: number,
  members: number,
  cursor: string,
): MessageInitShape<typeof GetStatsHistoryResponseSchema> {
  const end = Math.floor((Date.now() - startedMs) / 1_000) + 1;
  const seconds = Array.from({ length: end - Number(cursor) }, (_, index) => end - index - 1)
    .filter((second) => end - second < EACH_SECOND_FOR_S || second % THEN_EACH_S === 0)
    .reverse();
  return {
    cursor: String(end),
    samples: seconds.map((second) => ({
      at: timestampFromMs(startedMs + second * 1_000),
      figures: mockFigures(second, members),
    })),
  };
}

function mockFigures(seconds: number, members: number): Record<string, number> {
  const wave = Math.sin(seconds / 7) + Math.sin(seconds / 2.3) / 2;
  const swell = Math.sin(seconds / 11) + Math.sin(seconds / 3.1) / 3;
  return {
    liveMembers: members,
    deadMembers: 0,
    bytesIn: seconds * 1_310 + wave * 1_700,
    bytesOut: seconds * 1_570 + wave * 2_300,
    "arrivals.sumMs": seconds * 5.2 + swell * 9,
    "arrivals.count": seconds * 1.6 + swell,
    "roundTrips.sumMs": seconds * 6.4 + swell * 4,
    "roundTrips.count": seconds * 8,
    probesSent: seconds * 8 + wave * 4,
    probesLate: seconds / 30,
    rumorsReceived: seconds * 3 + wave * 6,
    rumorsNew: seconds + wave * 2,
    rumorsSent: seconds * 4 + wave * 8,
    "process.cpuSeconds": seconds * 0.021 + swell * 0.02,
    "process.eventLoopDelayMs": 2.2 + swell * 0.7,
  };
}
