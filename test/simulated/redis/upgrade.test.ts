// The upgrade from release 0.11.0. A peer that holds the ordinary store `redis` stands for an agent of that release.

import { expect, test, vi } from "vitest";
import { AgentServices } from "../../../src/redis/agent-services.js";
import { Simulator } from "../../../src/simulator/index.js";
import { RecordingLogger } from "../../support/recording-logger.js";
import { ENGINE_PATH } from "../../support/redis/servers.js";
import { settle } from "../support/settle.js";
import { connect, range } from "./agents.js";

test("the keys survive a kill of all old agents, once each new agent has logged that its port stays closed", async () => {
  const sim = new Simulator({ seed: 1, peers: 4, start: "stopped" });
  const [oldAgents, newAgents] = [sim.peers.slice(0, 2), sim.peers.slice(2)];
  const start = (member) => {
    sim.restart(member, { seeds: sim.running.map(({ address }) => address) });
    return member.peer;
  };
  const stores = oldAgents.map((member) => start(member).store("redis"));
  await settle(sim, Promise.all(stores.map((store) => store.ready())));
  await settle(
    sim,
    Promise.all(range(200).map((key) => stores[0].set(`key${key}`, "x".repeat(10_000)))),
  );
  // Members that start within seconds of each other count as one release.
  await sim.runForAsync(11_000);

  const loggers = newAgents.map(() => new RecordingLogger());
  const agents = newAgents.map(start).map((peer, index) => {
    vi.spyOn(peer, "logger", "get").mockReturnValue(loggers[index]);
    return new AgentServices(peer, { enginePath: ENGINE_PATH }, () => {});
  });
  const opened = Promise.all(agents.map((agent) => agent.ready()));
  const haveLogged = () => loggers.every(({ messages }) => /port stays closed/.test(messages));
  while (!haveLogged() && sim.nowMs < 60_000) await sim.runForAsync(5);
  expect(haveLogged()).toBe(true);
  for (const member of oldAgents) sim.crash(member);

  await settle(sim, opened);
  expect(await settle(sim, connect(agents[0]).call("DBSIZE"))).toEqual([":200"]);
});
