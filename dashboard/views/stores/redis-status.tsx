// The Redis server as a whole: the agents that serve its keys, its busiest commands and its slow log.

import type { CallOptions } from "@connectrpc/connect";
import type {
  GetRedisStatusResponse,
  RedisSlowCommand,
} from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { count, dateTime, milliseconds, UNKNOWN } from "../../model/common/format.js";
import { shownBytes } from "../../model/common/redis-text.js";
import { admin } from "../../model/connection/admin-client.js";
import { health } from "../../model/connection/connection.js";
import { aSecond, percent } from "../../model/figures/charts.js";
import { type CommandLoad, loadsOf } from "../../model/figures/redis-load.js";
import { Badge } from "../../parts/badge.js";
import { usePolled } from "../../parts/hooks/use-polled.js";
import { TableCard } from "../../parts/layout/table-card.js";
import { MemberLink, MemberList } from "../../parts/members/member-link.js";

const SHOWN_ROWS = 10;

interface Reading {
  readonly status: GetRedisStatusResponse;
  readonly atMs: number;
  readonly loads: readonly CommandLoad[];
  readonly slowCommands: readonly RedisSlowCommand[];
}

async function read(options: CallOptions, previous?: Reading): Promise<Reading> {
  const status = await admin.getRedisStatus({}, options);
  const atMs = performance.now();
  const loads = loadsOf(status.commands, previous?.status.commands, atMs - (previous?.atMs ?? 0));
  // The arguments are keys and values, so they need the same rights.
  const showsArguments = health.peek()?.storeBrowsing && status.slowCommands.length > 0;
  const { slowCommands } = showsArguments
    ? await admin.getRedisSlowLog({}, options).catch(() => status)
    : status;
  return { status, atMs, loads, slowCommands };
}

export function RedisStatus() {
  const { answer, placeholder } = usePolled(read);
  const { loads = [], slowCommands = [] } = answer ?? {};
  return (
    <>
      <RedisRoles status={answer?.status} placeholder={placeholder} />
      <TableCard
        title="Busiest commands"
        note="A script's time includes that of its commands."
        empty={answer === undefined ? placeholder : "No command has run."}
        stacks
        rows={loads.slice(0, SHOWN_ROWS)}
        columns={{
          Command: ({ name }) => name.toUpperCase().replace("|", " "),
          Rate: ({ rate }) => (rate === undefined ? UNKNOWN : aSecond(rate)),
          "Primary's time": ({ share }) => (share === undefined ? UNKNOWN : percent(100 * share)),
          Calls: ({ calls }) => count(calls),
          "Mean time": ({ calls, micros }) => `${count(Math.round(micros / calls))} µs`,
        }}
      />
      <TableCard
        title="Slow commands"
        note={`The latest of ${count(slowCommands.length)} that took over 10 ms at the primary.`}
        empty={answer === undefined ? placeholder : "No command has taken over 10 ms."}
        stacks
        rows={slowCommands.slice(0, SHOWN_ROWS)}
        columns={{
          Time: ({ atMs }) => dateTime(atMs),
          Duration: ({ micros }) => milliseconds(micros / 1_000),
          Command: ({ words }) => (
            <span class="wrapped">
              {words
                .map((word) => shownBytes(word))
                .join(" ")
                .slice(0, 300)}
            </span>
          ),
          Client: ({ clientName, clientAddress }) => clientName || clientAddress || UNKNOWN,
        }}
      />
    </>
  );
}

interface RolesProps {
  readonly status: GetRedisStatusResponse | undefined;
  readonly placeholder: string;
}

export function RedisRoles({ status, placeholder }: RolesProps) {
  return (
    <TableCard
      title="Who serves the Redis keys"
      note="The primary runs all commands, whichever member owns a key's name. The voters decide which side of a split goes on."
      empty={placeholder}
      stacks
      rows={status === undefined ? [] : [status]}
      columns={{
        Primary: ({ primary }) =>
          primary === "" ? <Badge type="failed" label="None" /> : <MemberLink address={primary} />,
        Backup: ({ backups }) =>
          backups.length === 0 ? (
            <Badge type="warned" label="None" />
          ) : (
            <MemberList addresses={backups} />
          ),
        Voters: ({ voters }) => (voters.length === 0 ? UNKNOWN : <MemberList addresses={voters} />),
      }}
    />
  );
}
