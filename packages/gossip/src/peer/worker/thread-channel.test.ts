import { expect, onTestFinished, test, vi } from "vitest";
import { ApplicationEnd, MAX_BACKLOG_BYTES, WorkerEnd } from "./thread-channel.js";

test("the worker waits for an application that is too far behind, and loses nothing", async () => {
  const heard: number[] = [];
  const notices = { onNumber: (number: number) => heard.push(number) };
  const application = new ApplicationEnd(notices);
  const worker = new WorkerEnd<typeof notices>(application.handles);
  // Both ends are in this thread, so the application has its turn when the worker waits.
  const wait = vi.spyOn(Atomics, "wait").mockImplementation(() => {
    application.catchUp();
    return "ok";
  });
  onTestFinished(() => {
    wait.mockRestore();
    application.close();
  });
  for (const number of [1, 2, 3]) {
    expect(heard).toEqual([]);
    worker.notify("onNumber", number);
    worker.charge(MAX_BACKLOG_BYTES / 3);
    await Promise.resolve();
  }
  expect(heard).toEqual([1, 2, 3]);
});
