// The shop's users. Each logs in once, and then reads and fills a cart, so that a lost session or write shows.

import { once } from "node:events";
import { request } from "node:http";
import { text } from "node:stream/consumers";
import { until } from "./cluster/events.js";
import { userAddress } from "./cluster/network.js";
import { watchService } from "./cluster/service.js";
import { isPoweredOff } from "./kubelet/nodes.js";

const USER_COUNT = 100;
const VISIT_EVERY_MS = 100;
const WRITE_SHARE = 0.25;
const REQUEST_TIMEOUT_MS = 30_000;
const ANSWERS_BOUND_MS = 60_000;

interface User {
  readonly id: number;
  cookie?: string;
  cart: string[];
  isWaiting: boolean;
  /** When the user sent the latest request that found the session. */
  confirmedAtMs: number;
}

const users: User[] = Array.from({ length: USER_COUNT }, (_, id) => ({
  id,
  cart: [],
  isWaiting: false,
  confirmedAtMs: 0,
}));
let tally = emptyTally();

function emptyTally() {
  return { requests: 0, failures: [] as string[], lostSessions: 0, lostWrites: 0, longestMs: 0 };
}

/** Returns the counts of requests, failures and losses since the previous call, and resets them. */
export function takeTally() {
  const taken = tally;
  tally = emptyTally();
  return taken;
}

/** Waits until a new request of every user has found its session, so that any lost session has been counted. */
export async function awaitAnswers(): Promise<void> {
  const sinceMs = Date.now();
  await until("an answer for every user", ANSWERS_BOUND_MS, () =>
    users.every(({ confirmedAtMs }) => confirmedAtMs > sinceMs),
  );
}

/** The users arrive with the shop's first ready pod, and take turns. */
export function startUsers(): void {
  const route = watchService("shop");
  let turn = 0;
  setInterval(() => {
    const host = route();
    if (turn === 0 && host === undefined) return;
    const user = users[turn++ % USER_COUNT];
    if (!user.isWaiting) void visit(user, host, `item-${turn}`);
  }, VISIT_EVERY_MS);
}

async function visit(user: User, host: string | undefined, item: string): Promise<void> {
  const sentAtMs = Date.now();
  tally.requests++;
  user.isWaiting = true;
  try {
    if (host === undefined) throw new Error("no endpoint");
    // Until Kubernetes notices a lost node, requests to its pods fail whatever the application does.
    if (isPoweredOff(host)) throw new Error("sent to the lost node");
    if (await shop(user, host, item)) user.confirmedAtMs = sentAtMs;
  } catch (error) {
    tally.failures.push(error.code ?? error.message);
  }
  user.isWaiting = false;
  tally.longestMs = Math.max(tally.longestMs, Date.now() - sentAtMs);
}

/** Makes the user's next request, and returns whether the user is logged in afterwards. */
async function shop(user: User, host: string, item: string): Promise<boolean> {
  const sent = request({
    ...nextRequest(user, item),
    host,
    port: 3000,
    headers: { cookie: user.cookie ?? "" },
    // Each user has an address of its own, because the shop limits the rate of each address.
    localAddress: userAddress(user.id),
    agent: false,
    signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS),
  });
  const [response] = await once(sent.end(), "response");
  const body = await text(response);
  if (response.statusCode === 401) {
    tally.lostSessions++;
    Object.assign(user, { cookie: undefined, cart: [] });
    return false;
  }
  if (response.statusCode !== 200) throw new Error(`status ${response.statusCode}`);
  const { cart = [] } = JSON.parse(body);
  tally.lostWrites += user.cart.filter((each) => !cart.includes(each)).length;
  user.cart = cart;
  user.cookie ??= response.headers["set-cookie"][0].split(";")[0];
  return true;
}

function nextRequest(user: User, item: string) {
  if (user.cookie === undefined) return { method: "POST", path: `/login/${user.id}` };
  if (Math.random() < WRITE_SHARE) return { method: "POST", path: `/cart/${item}` };
  return { method: "GET", path: "/cart" };
}
