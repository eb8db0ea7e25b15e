// Simulated agents with Redis clients that need no socket.

import { AgentServices } from "../../../src/redis/agent-services.js";
import { Client } from "../../../src/redis/clients/client.js";
import { Simulator } from "../../../src/simulator/index.js";
import { parseReply } from "../../support/redis/resp-client.js";
import { ENGINE_PATH } from "../../support/redis/servers.js";
import { settle } from "../support/settle.js";

export const range = (length: number) => Array.from({ length }, (_, index) => index);

/** A client. `call` pipelines commands, and resolves with their replies. Messages go to `pushed`. */
function connect(services) {
  const [unsent, waiting, pushed] = [[], [], []];
  const advance = () => {
    while (client.isReady && unsent.length > 0) client.accept(unsent.shift());
  };
  const connection = {
    pushed,
    isClosed: false,
    get unansweredCount() {
      return waiting.length;
    },
    call(...commands) {
      const replies = commands.map(() => new Promise((resolve) => waiting.push(resolve)));
      unsent.push(...commands.map((each) => each.split?.(" ") ?? each.map(String)));
      advance();
      return Promise.all(replies);
    },
    close() {
      connection.isClosed = true;
      client.abandon();
      client.end();
    },
  };
  const write = (text) => {
    const { reply } = parseReply(text);
    connection.onReply?.(reply);
    waiting.shift()?.(reply);
  };
  const client = new Client(services, {
    address: "client",
    localAddress: "agent",
    unsentBytes: 0,
    isEnding: false,
    write,
    push(frame) {
      const text = frame.bytes?.toString("latin1") ?? frame;
      const [, kind, ...fields] = parseReply(text).reply;
      if (kind === "$invalidate") pushed.push(String(fields[0]));
      else if (kind.endsWith("message"))
        pushed.push(fields.map((field) => field.slice(1)).join(" "));
      else write(text);
    },
    onProgress: () => void Promise.resolve().then(advance),
    quit: connection.close,
    destroy: connection.close,
  });
  return connection;
}

export async function startAgents(
  count,
  { seed = count, peerOptions, optionsAt, ...options } = {},
) {
  const sim = new Simulator({ seed, peers: count, options: peerOptions });
  const agents = new Map();
  const run = (promise, withinMs?) => settle(sim, promise, withinMs);
  const open = async (member, changed = {}) => {
    const services = new AgentServices(
      member.peer,
      { enginePath: ENGINE_PATH, ...options, ...changed },
      () => {},
    );
    await services.ready();
    agents.set(member, services);
  };
  await run(Promise.all(sim.peers.map((member, index) => open(member, optionsAt?.(index)))));
  const shareOf = ({ peer }) => peer.storeStats().find(({ name }) => name === "redis")?.own;
  return {
    sim,
    run,
    connect: (member = sim.peer(0)) => connect(agents.get(member)),
    /** Starts a stopped member again, and resolves when it serves. */
    restart(member, changed?) {
      sim.restart(member, { seeds: sim.running.map(({ address }) => address) });
      return open(member, changed);
    },
    servicesOf: (member) => agents.get(member),
    primary: () => sim.running.find((member) => shareOf(member)?.heldShards === 1),
    /** Resolves with a member that is neither the primary nor its backup. */
    async withoutCopy() {
      await run(connect(agents.get(sim.running[0])).call("SET copied 1"));
      const member = sim.running.find((each) => shareOf(each).bytes === 0);
      await run(connect(agents.get(member)).call("DEL copied"));
      return member;
    },
    bytes: () => Math.max(...sim.running.map((member) => shareOf(member).bytes)),
  };
}
