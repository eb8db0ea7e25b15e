import { receiveMessageOnPort } from "node:worker_threads";
import { expect, onTestFinished, test, vi } from "vitest";
import { ApplicationChannel, MAX_BACKLOG_BYTES, WorkerChannel } from "./thread-channel.js";

const CALLS = { echo: (value: unknown) => value };

/**
 * Creates a channel with both ends in this thread. `Atomics.wait` is mocked to run the other end instead of blocking.
 */
function newChannel(onNumber: (number: number) => unknown = () => {}) {
  const application = new ApplicationChannel<typeof CALLS>({ onNumber });
  const worker = new WorkerChannel<{ onNumber: typeof onNumber }>(application.handles);
  worker.serve(CALLS);
  const { port } = application.handles;
  const takeOrders = (): "ok" => {
    for (let next = receiveMessageOnPort(port); next; next = receiveMessageOnPort(port))
      port.emit("message", next.message);
    return "ok";
  };
  const wait = vi.spyOn(Atomics, "wait").mockImplementation(takeOrders);
  onTestFinished(() => {
    wait.mockRestore();
    application.close();
  });
  return { application, worker, wait, takeOrders };
}

test("the worker thread pauses when its unhandled notifications exceed the backlog limit, and the application still receives all of them", async () => {
  const heard: number[] = [];
  const { application, worker, wait } = newChannel((number) => heard.push(number));
  wait.mockImplementation(() => {
    application.catchUp();
    return "ok";
  });
  for (const number of [1, 2, 3]) {
    expect(heard).toEqual([]);
    worker.notify("onNumber", number);
    worker.charge(MAX_BACKLOG_BYTES / 3);
    await Promise.resolve();
  }
  expect(heard).toEqual([1, 2, 3]);
});

test("a synchronous call to the worker thread does not reduce the worker's backlog of unhandled notifications", async () => {
  const { application, worker, wait } = newChannel();
  for (const number of [1, 2, 3]) {
    worker.notify("onNumber", number);
    worker.charge(MAX_BACKLOG_BYTES / 3);
    expect(application.call("echo", number)).toBe(number);
  }
  // The worker's microtask, which checks the backlog, runs before the application's microtask, which would drain it.
  wait.mockClear().mockImplementation(() => {
    application.catchUp();
    return "ok";
  });
  await Promise.resolve();
  expect(wait).toHaveBeenCalled();
});

test("a worker thread still answers the application's calls while it is paused by backpressure", async () => {
  const { application, worker, wait } = newChannel();
  worker.notify("onNumber", 1);
  worker.charge(MAX_BACKLOG_BYTES);
  const answer = application.ask("echo", 0);
  let isAsked = false;
  wait.mockImplementation(() => {
    isAsked = receiveMessageOnPort(application.handles.port) === undefined;
    application.catchUp();
    return "ok";
  });
  await Promise.resolve();
  expect(isAsked).toBe(true);
  expect(await answer).toBe(0);
});

test("a worker thread's late answer to a timed-out call is not mistaken for the answer to the next call", () => {
  const { application, wait, takeOrders } = newChannel();
  wait.mockReturnValue("timed-out");
  expect(() => application.call("echo", "first")).toThrow("does not answer");
  wait.mockImplementation(takeOrders);
  expect(application.call("echo", "second")).toBe("second");
});

test("handlers of the worker thread's notifications run in order and do not nest, even if a handler calls catchUp", async () => {
  const heard: number[] = [];
  const { application, worker } = newChannel((number) => {
    application.catchUp();
    heard.push(number);
  });
  for (const number of [1, 2, 3]) worker.notify("onNumber", number);
  await Promise.resolve();
  application.catchUp();
  expect(heard).toEqual([1, 2, 3]);
});

test("a call to the worker thread fails with INVALID_OPTION if its argument cannot be cloned, and with STOPPED after the channel is closed", async () => {
  const { application } = newChannel();
  await expect(application.ask("echo", () => {})).rejects.toMatchObject({ code: "INVALID_OPTION" });
  application.close();
  await expect(application.ask("echo", 1)).rejects.toMatchObject({ code: "STOPPED" });
});
