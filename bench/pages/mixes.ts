// The users of the page benchmark, and their requests.

import { createHash, createHmac } from "node:crypto";

export const SECRET = "bench";
export const FLOOD = { limit: 200, request: "GET /flood HTTP/1.1\r\nHost: bench\r\n\r\n" };

export interface Mix {
  readonly users: number;
  readonly items: number;
  /** An item's share of the reads falls with this power of its rank: 0 is even, and 1 is Zipf's law. */
  readonly skew: number;
  /** Half of these pages change their session, and half replace the first item that they read. */
  readonly writeShare: number;
  /** Whether a page reads its three items at once, which takes Redis one round trip. */
  readonly isParallel?: boolean;
}

export const MIXES: Readonly<Record<string, Mix>> = {
  plain: { users: 300, items: 200, skew: 0, writeShare: 0 },
  wide: { users: 10_000, items: 200, skew: 0, writeShare: 0 },
  parallel: { users: 10_000, items: 200, skew: 0, writeShare: 0, isParallel: true },
  hard: { users: 50_000, items: 100_000, skew: 1, writeShare: 0.1 },
};

export function sessionIdOf(user: number): string {
  return createHash("sha256").update(String(user)).digest("base64url").slice(0, 32);
}

/** Returns a function that draws the text of one HTTP request. */
export function requestsOf(mix: Mix): () => string {
  const cookies = Array.from({ length: mix.users }, (_, user) => cookieOf(sessionIdOf(user)));
  const item = itemsOf(mix);
  const order = mix.isParallel ? "parallel" : "serial";
  return () => {
    const user = Math.floor(Math.random() * mix.users);
    const target = Math.random() < 0.5 ? "session" : "item";
    const write = Math.random() < mix.writeShare ? target : "none";
    const path = `/${user}/${item()},${item()},${item()}/${order}/${write}`;
    return `GET ${path} HTTP/1.1\r\nHost: bench\r\nCookie: ${cookies[user]}\r\n\r\n`;
  };
}

function cookieOf(id: string): string {
  const signature = createHmac("sha256", SECRET).update(id).digest("base64").replace(/=+$/, "");
  return `connect.sid=${encodeURIComponent(`s:${id}.${signature}`)}`;
}

function itemsOf({ items, skew }: Mix): () => number {
  let total = 0;
  const sums = Float64Array.from({ length: items }, (_, index) => {
    total += (index + 1) ** -skew;
    return total;
  });
  return () => {
    const drawn = Math.random() * total;
    let [low, high] = [0, items - 1];
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((sums[middle] ?? total) < drawn) low = middle + 1;
      else high = middle;
    }
    return low;
  };
}
