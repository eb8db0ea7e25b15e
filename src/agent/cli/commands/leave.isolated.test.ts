import { createRouterTransport } from "@connectrpc/connect";
import { createConnectTransport } from "@connectrpc/connect-node";
import { afterEach, expect, test, vi } from "vitest";
import { AdminService } from "../../gen/gossip/admin/v1/admin_pb.js";
import { EXIT_NO_AGENT } from "../common/exit-codes.js";
import { leaveCommand } from "./leave.js";

vi.mock("@connectrpc/connect-node", () => ({ createConnectTransport: vi.fn() }));

afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

const afterAMinute = () => new Promise((resolve) => setTimeout(resolve, 60_000, {}));

/** Runs the command against an agent that takes a minute to leave. */
async function leave(getHealth, ...words) {
  const agent = { leave: afterAMinute, getHealth };
  createConnectTransport.mockReturnValue(
    createRouterTransport((router) => router.service(AdminService, agent)),
  );
  const lines = [];
  for (const method of ["log", "error"])
    vi.spyOn(console, method).mockImplementation((line) => lines.push(line));
  vi.useFakeTimers();
  const ended = leaveCommand()
    .parseAsync(words, { from: "user" })
    .then(
      () => 0,
      ({ exitCode }) => exitCode,
    );
  await vi.runAllTimersAsync();
  return { exitCode: await ended, lines };
}

test("`gossip leave` waits while the agent is leaving, and says so once", async () => {
  expect(await leave(() => ({}))).toEqual({
    exitCode: 0,
    lines: [expect.stringContaining("is still leaving"), expect.stringContaining("has left")],
  });
});

test("`gossip leave` fails if the agent stops answering", async () => {
  expect(await leave(afterAMinute)).toEqual({ exitCode: EXIT_NO_AGENT, lines: [] });
});

test("`gossip leave` waits no longer than a given --timeout", async () => {
  expect(await leave(() => ({}), "--timeout", "30s")).toMatchObject({ exitCode: EXIT_NO_AGENT });
});
