// Compares CLIENT TRACKING with that of a real valkey-server 9: its replies, and the messages that each option causes.

import { expect, onTestFinished, test } from "vitest";
import { startBroker } from "../../bench/messages/brokers.js";
import { frameOf } from "../support/redis/resp-client.js";
import { connectTo, startRedisServers } from "../support/redis/servers.js";

/** `a` tracks, `b` is a second client at its agent, and `w` writes at another agent. ID stands for the id of `b`. */
const SCENARIOS = {
  "reads and writes": `a CLIENT TRACKING ON; a GET k; a MGET x y; a TTL t; a SET own 1; w SET k 1; w SET k 2; w SET own 2
    w SET y 1; w SET t 1; a GET k; w EXPIRE k 100; a GET k; a SET k 3; a HGETALL h; w HSET h f 1; a GET k; w RENAME k j`,
  "flushes, and the end of tracking": `a CLIENT TRACKING ON; a GET k; w SET x 1; w FLUSHALL; w SET k 1; a GET k
    a CLIENT TRACKING OFF; w SET k 2; a CLIENT TRACKING ON; a GET j; a RESET; a HELLO 3; w SET j 1; a CLIENT GETREDIR`,
  "transactions, scripts and databases": `a CLIENT TRACKING ON; a MULTI; a PTTL k; a GET j; a EXEC; w SET k 1; w SELECT 1
    w SET j 1; a EVAL_RO return(redis.call('GET',KEYS[1])) 1 s; w SET s 1`,
  NOLOOP: `a CLIENT TRACKING ON NOLOOP; a GET k; a SET k 1; w SET k 2; a GET k; w SET k 3; a CLIENT TRACKINGINFO`,
  OPTIN: `a CLIENT TRACKING ON OPTIN; a GET x; a CLIENT CACHING YES; a CLIENT TRACKINGINFO; a GET k; a GET y; w MSET x 1 y 1 k 1
    a CLIENT CACHING YES; a MULTI; a PTTL m; a GET n; a EXEC; a GET o; w SET m 1; w SET n 1; w SET o 1; a CLIENT CACHING NO`,
  OPTOUT: `a CLIENT TRACKING ON OPTOUT; a CLIENT CACHING NO; a GET x; a GET k; w MSET x 1 k 1; a CLIENT CACHING YES
    a CLIENT CACHING maybe; a CLIENT TRACKING ON OPTIN`,
  BCAST: `a CLIENT TRACKING ON BCAST PREFIX b: PREFIX a: NOLOOP; w MSET a:1 1 a:2 1 c:1 1; w SET a:1 2; a SET b:1 1; w DEL b:1
    a CLIENT TRACKING ON BCAST PREFIX c:; w SET c:1 2; a CLIENT TRACKINGINFO; a CLIENT TRACKING ON BCAST PREFIX a:1
    a CLIENT TRACKING ON; a CLIENT TRACKING OFF; a CLIENT TRACKING ON BCAST; w SET z 1; a CLIENT TRACKINGINFO`,
  "REDIRECT to a subscriber": `a HELLO 2; b HELLO 2; b SUBSCRIBE __redis__:invalidate; a CLIENT TRACKING ON REDIRECT ID
    a CLIENT GETREDIR; a GET k; w SET k 1; w FLUSHDB`,
  "REDIRECT in RESP3": `a CLIENT TRACKING ON REDIRECT ID; a GET k; w SET k 1; a CLIENT TRACKINGINFO`,
  "RESP2 without REDIRECT": `a HELLO 2; a CLIENT TRACKING ON; a GET k; w SET k 1; a CLIENT TRACKINGINFO`,
  "wrong options": `a CLIENT TRACKINGINFO; a CLIENT CACHING YES; a CLIENT TRACKING MAYBE; a CLIENT TRACKING ON PREFIX a
    a CLIENT TRACKING ON BCAST OPTIN; a CLIENT TRACKING ON OPTIN OPTOUT; a CLIENT TRACKING ON REDIRECT 999999
    a CLIENT TRACKING ON REDIRECT x; a CLIENT TRACKING ON REDIRECT; a CLIENT TRACKING ON REDIRECT ID REDIRECT ID
    a CLIENT TRACKING ON BCAST PREFIX ab PREFIX a; a CLIENT TRACKING ON BCAST PREFIX; a CLIENT TRACKING ON FAST`,
};

/** Returns, for each step, what the clients `a` and `b` have received. */
async function play(scenario, [own, other]) {
  const clients = { a: await connectTo(own), b: await connectTo(own), w: await connectTo(other) };
  for (const name of ["a", "b"]) await clients[name].call("HELLO", 3);
  const id = (await clients.b.call("CLIENT", "ID")).slice(1);
  const seen = [];
  let isInMulti = false;
  for (const step of scenario.split(/[;\n]\s*/)) {
    const [name, ...words] = step.split(" ").map((word) => (word === "ID" ? id : word));
    const received = [];
    if (name === "w") await clients.w.call(...words);
    else clients[name].write(frameOf(words));
    // A PING would use up a CLIENT CACHING, or be queued in a transaction.
    isInMulti = words[0] === "MULTI" || (isInMulti && words[0] !== "EXEC");
    const isFenced = !isInMulti && !/CACHING|TRACKINGINFO/.test(step);
    if (!isFenced) received.push(await clients[name].next());
    for (const client of isFenced ? [clients.a, clients.b] : []) {
      client.write(frameOf(["PING", "fence"]));
      do received.push(await client.next());
      while (!String(received.at(-1)).endsWith("fence"));
    }
    const texts = received.map((reply) =>
      String(reply).replaceAll(new RegExp(`:${id}\\b`, "g"), "ID"),
    );
    seen.push([step, words[0] === "HELLO" ? [] : texts]);
  }
  return seen;
}

test.each(Object.keys(SCENARIOS))("a tracking client gets what Valkey sends: %s", async (name) => {
  const { server, address } = await startBroker("valkey");
  onTestFinished(() => server[Symbol.asyncDispose]());
  const { addresses } = await startRedisServers(2);
  const theirs = await play(SCENARIOS[name], [address, address]);
  expect(await play(SCENARIOS[name], addresses)).toEqual(theirs);
});
