// Asks for pages on bare sockets, because an HTTP client would take much of the replicas' CPU time.

import { connect } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { cpuMsOf } from "../support/process-figures.js";
import { REPLICAS, type Team } from "./team.js";

/** Precedes each turn, so that the work that a contender defers falls into its own turn. */
const LEAD_IN_MS = 1_000;

interface Client {
  /** Rejects if the page fails. */
  ask(request: string): Promise<void>;
  close(): void;
}

/** Each client asks every team for each of its pages. Returns each team's times. */
export async function askAll(
  teams: readonly Team[],
  nextRequest: () => string,
  clientCount: number,
  pageCount: number,
): Promise<number[][]> {
  const timesMs = teams.map((): number[] => []);
  let left = pageCount;
  const lane = async (): Promise<void> => {
    const clients = teams.map(clientOf);
    while (left > 0) {
      left -= 1;
      const request = nextRequest();
      for (const [index, client] of clients.entries())
        timesMs[index].push(await timeOf(client, request));
    }
    for (const client of clients) client.close();
  };
  await Promise.all(Array.from({ length: clientCount }, lane));
  return timesMs;
}

/** What one team has served in a turn. */
export interface Turn {
  readonly perSecond: number;
  /** The CPU time of one page, in all of the team's processes. */
  readonly cpuMs: number;
}

/** Keeps `inFlight` pages in flight at one team. */
export async function saturate(
  team: Team,
  nextRequest: () => string,
  inFlight: number,
  forMs: number,
  leadInMs = LEAD_IN_MS,
): Promise<Turn> {
  let count = 0;
  let isOver = false;
  const lane = async (): Promise<void> => {
    const client = clientOf(team);
    for (; !isOver; count += 1) await client.ask(nextRequest());
    client.close();
  };
  const lanes = Promise.all(Array.from({ length: inFlight }, lane));
  await sleep(leadInMs);
  const turn = await measureTurn(team, forMs, () => count);
  isOver = true;
  await lanes;
  return turn;
}

async function measureTurn(team: Team, forMs: number, pageCount: () => number): Promise<Turn> {
  const before = { cpuMs: cpuMsOf(team.pids()), pages: pageCount(), atMs: performance.now() };
  await sleep(forMs);
  const pages = pageCount() - before.pages;
  return {
    perSecond: (1_000 * pages) / (performance.now() - before.atMs),
    cpuMs: (cpuMsOf(team.pids()) - before.cpuMs) / pages,
  };
}

/** Asks each replica for one page in each period. The pages are spread evenly, and never overlap. Returns each team's times. */
export async function askRarely(
  teams: readonly Team[],
  nextRequest: () => string,
  periodMs: number,
  forMs: number,
): Promise<number[][]> {
  const timesMs = teams.map((): number[] => []);
  const connections = teams.map(({ ports }) => ports.map(open));
  const stepMs = periodMs / REPLICAS / teams.length;
  await sleep(LEAD_IN_MS);
  for (let page = 0; page < (REPLICAS * forMs) / periodMs; page += 1) {
    const request = nextRequest();
    for (const [index, replicas] of connections.entries()) {
      const stepEnd = sleep(stepMs);
      timesMs[index].push(await timeOf(replicas[page % REPLICAS], request));
      await stepEnd;
    }
  }
  for (const connection of connections.flat()) connection.close();
  return timesMs;
}

/** Asks one team for pages at random times, whether or not the earlier pages have ended. */
export async function askSteadily(
  team: Team,
  nextRequest: () => string,
  perSecond: number,
  forMs: number,
): Promise<Turn & { timesMs: number[] }> {
  const startMs = performance.now() + LEAD_IN_MS;
  const timesMs: number[] = [];
  const idle: Client[] = [];
  const ask = async (isCounted: boolean): Promise<void> => {
    const client = idle.pop() ?? clientOf(team);
    const timeMs = await timeOf(client, nextRequest());
    if (isCounted) timesMs.push(timeMs);
    idle.push(client);
  };
  const turn = sleep(LEAD_IN_MS).then(() => measureTurn(team, forMs, () => timesMs.length));
  const drawGapMs = (): number => (-1_000 * Math.log(1 - Math.random())) / perSecond;
  const pages: Promise<void>[] = [];
  for (let dueMs = performance.now(); dueMs < startMs + forMs; dueMs += drawGapMs()) {
    const waitMs = dueMs - performance.now();
    if (waitMs > 0) await sleep(waitMs);
    pages.push(ask(dueMs >= startMs));
  }
  await Promise.all(pages);
  for (const client of idle) client.close();
  return { ...(await turn), timesMs };
}

async function timeOf(client: Client, request: string): Promise<number> {
  const askedMs = performance.now();
  await client.ask(request);
  return performance.now() - askedMs;
}

/** It asks the replicas at random. */
function clientOf({ ports }: Team): Client {
  const connections = ports.map(open);
  return {
    ask: (request) => connections[Math.floor(Math.random() * ports.length)].ask(request),
    close() {
      for (const connection of connections) connection.close();
    },
  };
}

function open(port: number): Client {
  const buffer = Buffer.alloc(4_096);
  let waiting: { resolve(): void; reject(error: Error): void } | undefined;
  let text = "";
  const callback = (length: number): boolean => {
    text += buffer.toString("latin1", 0, length);
    // express-session holds the last byte back until its store has answered.
    if (!text.endsWith("</html>\n")) return true;
    if (text.startsWith("HTTP/1.1 200") || text.startsWith("HTTP/1.1 429")) waiting?.resolve();
    else waiting?.reject(new Error(`a page failed:\n${text}`));
    text = "";
    return true;
  };
  const socket = connect({ host: "127.0.0.1", port, noDelay: true, onread: { buffer, callback } });
  socket.on("end", () => socket.destroy(new Error("a replica closed its connection")));
  return {
    ask: (request) =>
      new Promise((resolve, reject) => {
        waiting = { resolve, reject };
        socket.write(request, "latin1");
      }),
    close: () => socket.destroy(),
  };
}
