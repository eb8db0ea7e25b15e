// Tests the event stream: which events it emits, to how many readers, and how it handles a slow reader.

import { expect, test } from "vitest";
import { EventLog } from "../support/event-log.js";
import { forEachFailureDetection, restartPeer, startPeer } from "../support/peers.js";

forEachFailureDetection(() => {
  test("peer.events() emits a member's events in order: joined, updated, failed, joined again, left", async () => {
    const peer0 = await startPeer({ name: "peer0" });
    const log = new EventLog(peer0);
    const peer1 = await startPeer({ name: "peer1", seeds: [peer0.address] });
    await log.waitFor("member-joined peer1");
    peer1.updateInfo({ name: "renamed" });
    await log.waitFor("member-updated renamed");
    await peer1.stop();
    await log.waitFor("member-failed renamed");
    const again = await restartPeer(peer1.address, { name: "again", seeds: [peer0.address] });
    await log.waitFor("member-joined again");
    await again.leave();
    await log.waitFor("member-left again");

    expect(log.lines).toEqual([
      "member-joined peer1",
      "member-updated renamed",
      "member-failed renamed",
      "member-joined again",
      "member-left again",
    ]);
  });

  test("a membership event keeps the member's state from the time of the event, even after the member fails", async () => {
    const peer0 = await startPeer({ name: "peer0" });
    const log = new EventLog(peer0);
    const peer1 = await startPeer({ name: "peer1", seeds: [peer0.address] });
    const joined = await log.waitFor("member-joined peer1");
    await peer1.stop();
    await log.waitFor("member-failed peer1");
    expect(joined).toMatchObject({
      member: { address: peer1.address, info: { name: "peer1" }, status: "live" },
    });
  });

  test("peer.events() emits an event for the peer's own info update, but not for its own start", async () => {
    const peer = await startPeer({ name: "old" });
    const log = new EventLog(peer);
    peer.updateInfo({ name: "new" });
    await log.waitFor("member-updated new");
    expect(log.lines).toEqual(["member-updated new"]);
  });

  test("a slow reader of peer.events() loses the oldest events, and receives their count", async () => {
    const peer = await startPeer({ limits: { maxQueuedEvents: 3 } });
    const slow = peer.events();
    const prompt = new EventLog(peer);
    // Update one at a time, so that the fast reader keeps up.
    for (let index = 0; index < 10; index += 1) {
      peer.updateInfo({ name: `update ${index}` });
      await prompt.waitFor(`member-updated update ${index}`);
    }

    expect((await slow.next()).value).toEqual({ type: "events-dropped", count: 7 });
    for (const name of ["update 7", "update 8", "update 9"]) {
      expect((await slow.next()).value).toMatchObject({
        type: "member-updated",
        member: { info: { name } },
      });
    }
    expect(peer.stats().eventsDropped).toBe(7);
    expect(prompt.events).toHaveLength(10);
    // From here on the slow reader keeps up.
    peer.updateInfo({ name: "next" });
    expect((await slow.next()).value).toMatchObject({ member: { info: { name: "next" } } });
  });

  test.each(["stop", "leave"] as const)(
    "after peer.%s(), readers of peer.events() receive the queued events and then the end of the stream",
    async (end) => {
      const peer = await startPeer();
      const late = peer.events();
      const waiting = peer.events().next();
      peer.updateInfo({ name: "last words" });
      await peer[end]();

      expect(await waiting).toMatchObject({ done: false, value: { type: "member-updated" } });
      expect(await late.next()).toMatchObject({ done: false, value: { type: "member-updated" } });
      expect(await late.next()).toEqual({ done: true, value: undefined });
      expect(await late.next()).toEqual({ done: true, value: undefined });
    },
  );
});
