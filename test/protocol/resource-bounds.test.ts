// Bounds on what other members can make a peer send, open or remember.

import { Sketch } from "../../src/membership/core/replication/sketch.js";
import { type ForgedLink, forged, GENERATION, nowhere } from "./support/forger.js";
import { alone, nth } from "./support/scene.js";
import { scenario } from "./support/stage.js";

const HEARD_MS = 20;
const LINKED_MS = 200;

/** Records of failed members. */
function tombstones(count: number, from = 1_000) {
  return Array.from({ length: count }, (_, index) =>
    forged(nowhere(from + index), { status: "failed" }),
  );
}

/** A record with `bytes` bytes of metadata. */
function heavy(address: string, bytes: number) {
  const metadata = new Map([["key", { value: "x".repeat(bytes), version: 5 }]]);
  return forged(address, { metadata });
}

function bytesOf(link: ForgedLink): number[] {
  return link.got("records").map(({ records }) => {
    const values = records.flatMap(({ metadata }) => [...metadata.values()]);
    return values.reduce((sum, { value }) => sum + value.length, 0);
  });
}

alone(
  "limits the rate of answers and whole lists on one link",
  ({ stage, subject, forger }) => {
    const link = forger.links(subject, nowhere(1));
    stage.pass(HEARD_MS);
    for (let seq = 0; seq < 60; seq += 1) {
      link.sends({ type: "probe", seq, fingerprint: undefined });
    }
    stage.pass(HEARD_MS);
    stage.atMost("answers", link.got("probe-answer").length, 21);
    stage.pass(2_000);
    link.tells(tombstones(400));
    stage.pass(1_000);
    for (let seq = 100; seq < 160; seq += 1) {
      link.sends({ type: "records-request", seq, hashes: [], all: true });
    }
    stage.pass(LINKED_MS);
    const answers = new Set(link.got("records").map(({ seq }) => seq));
    stage.atMost("whole lists", answers.size, 7);
    stage.check("some whole lists are sent", answers.size > 2);
  },
  { maxRequestsPerSecond: 20 },
);

alone("splits a list with much metadata into bounded frames", ({ stage, subject, forger }) => {
  const link = forger.links(subject, nowhere(1));
  for (let index = 1; index < 30; index += 1) {
    const member = forger.links(subject, nowhere(index));
    member.tells([heavy(member.address, 5_000)]);
  }
  stage.pass(LINKED_MS);
  link.sends({ type: "records-request", seq: 1, hashes: [], all: true });
  stage.pass(LINKED_MS);
  stage.check(
    "all metadata is sent",
    bytesOf(link).reduce((sum, bytes) => sum + bytes, 0) > 140_000,
  );
  stage.atMost("bytes of metadata in a frame", Math.max(...bytesOf(link)), 32_768);
});

alone(
  "bounds the total metadata that it keeps",
  ({ stage, subject, forger }) => {
    for (let index = 1; index <= 30; index += 1) {
      const member = forger.links(subject, nowhere(index));
      member.tells([heavy(member.address, 4_000)]);
    }
    stage.pass(LINKED_MS);
    stage.atMost("members with much metadata", subject.listSize - 1, 10);
    stage.check("some members with much metadata are listed", subject.listSize > 3);
  },
  { maxMetadataOfAllBytes: 80_000, maxMembers: 100 },
);

alone(
  "bounds the queue of rumors",
  ({ stage, subject, forger }) => {
    const links = forger.members(subject, 2);
    const [reporter, listener] = [nth(links, 0), nth(links, 1)];
    stage.pass(LINKED_MS);
    reporter.tells(tombstones(100));
    stage.pass(HEARD_MS);
    const heard = listener.got("rumors").map(({ records }) => records.length);
    stage.atMost(
      "rumors",
      heard.reduce((sum, count) => sum + count, 0),
      14,
    );
  },
  { maxMembers: 12 },
);

alone(
  "bounds the records in a frame, and still sends all",
  ({ stage, subject, forger }) => {
    const links = forger.members(subject, 2);
    const [reporter, listener] = [nth(links, 0), nth(links, 1)];
    stage.pass(LINKED_MS);
    for (let batch = 0; batch < 12; batch += 1) reporter.tells(tombstones(10, 1_000 + 10 * batch));
    stage.pass(HEARD_MS);
    const counts = listener.got("rumors").map(({ records }) => records.length);
    stage.atMost("records per frame", Math.max(...counts), 10);
    stage.check("all records are sent", counts.reduce((sum, count) => sum + count, 0) > 110);
  },
  { maxRecordsPerFrame: 10 },
);

alone("bounds the callers that wait for one result", ({ stage, subject, forger }) => {
  const links = forger.members(subject, 3);
  const [asker, silent] = [nth(links, 0), nth(links, 1)];
  stage.pass(LINKED_MS);
  silent.answers = false;
  for (let seq = 1; seq <= 50; seq += 1) {
    const about = { address: silent.address, generation: GENERATION, qualityCheck: 0 };
    asker.sends({ type: "indirect-probe", seq, ...about });
  }
  stage.pass(3_000);
  stage.atMost("answers", asker.got("indirect-result").length, 32);
  stage.check("some callers are answered", asker.got("indirect-result").length > 0);
});

alone(
  "bounds the history of each member, and the members with a history",
  ({ stage, subject, forger }) => {
    const member = nth(forger.members(subject, 1), 0);
    stage.pass(LINKED_MS);
    for (let incarnation = 1; incarnation < 50; incarnation += 1) {
      member.tells([forged(member.address, { incarnation })]);
    }
    stage.pass(LINKED_MS);
    const steps = (address: string) => subject.native?.explain(address).length ?? 0;
    stage.atMost("history steps of one member", steps(member.address), 32);
    stage.check("the history is full", steps(member.address) === 32);
    member.tells(tombstones(300));
    stage.pass(LINKED_MS);
    const remembered = tombstones(300).filter(({ address }) => steps(address) > 0);
    stage.atMost("members with a history", remembered.length, 256);
  },
);

alone("limits the rate and size of answers about its links", ({ stage, subject, forger }) => {
  const links = Array.from({ length: 300 }, (_, index) => forger.links(subject, nowhere(index)));
  stage.pass(1_000);
  const asker = nth(links, 0);
  asker.sends({ type: "links-request", seq: 1 });
  asker.sends({ type: "links-request", seq: 2 });
  stage.pass(50);
  const told = asker.got("links");
  stage.atMost("answers within a tenth of a second", told.length, 1);
  stage.atMost("links in one answer", nth(told, 0).links.length, 256);
  stage.check("the answer has 256 links", nth(told, 0).links.length === 256);
});

alone("asks at most 16 members for their links at once", ({ stage, subject, forger }) => {
  const links = forger.members(subject, 40);
  stage.pass(1_000);
  for (const { address } of links) {
    subject.peer.askLinks(address, { timeoutMs: 1_000 }).catch(() => {});
  }
  stage.pass(LINKED_MS);
  const asked = links.filter((link) => link.got("links-request").length > 0);
  stage.atMost("members asked at once", asked.length, 16);
  stage.check("16 members are asked", asked.length === 16);
});

alone("closes links that send no hello or stay silent", ({ stage, subject, forger }) => {
  const links = () => subject.native?.sizes.links;
  forger.links(subject, nowhere(1));
  stage.pass(HEARD_MS);
  // The network reports a link only with its first frame, so this link without frames is injected directly.
  subject.links?.onLink({ unsentBytes: 0, send: () => {}, close: () => {}, refuse: () => {} });
  stage.pass(9_000);
  stage.check("both links stay open at first", links() === 2);
  stage.pass(6_000);
  stage.check("the link without a hello is closed", links() === 1);
  stage.pass(40_000);
  stage.check("the silent link stays open for a minute", links() === 1);
  stage.pass(10_000);
  stage.check("the silent link is closed after a minute", links() === 0);
});

alone("closes the link to a member's earlier boot", ({ stage, subject, forger }) => {
  const former = nth(forger.members(subject, 2), 0);
  stage.pass(LINKED_MS);
  const later = forger.links(subject, former.address, { generation: GENERATION + 1_000 });
  stage.pass(HEARD_MS);
  stage.check("the link to the earlier boot is closed", !former.isOpen);
  stage.check("the link to the current boot stays open", later.isOpen);
});

alone(
  "respects maxLinks while it asks others for their links",
  ({ stage, subject, forger }) => {
    forger.members(subject, 25, 100);
    stage.pass(LINKED_MS);
    for (let index = 0; index < 16; index += 1) {
      const link = forger.links(subject, nowhere(index));
      link.tells([forged(link.address)], { first: true });
      stage.pass(5);
      link.sends({ type: "goodbye", reason: "no longer needed" });
      stage.pass(5);
    }
    stage.check("the peer lists all members", subject.listSize === 42);
    for (let index = 0; index < 16; index += 1) {
      subject.peer.askLinks(nowhere(index), { timeoutMs: 1_000 }).catch(() => {});
    }
    stage.atMost("links", subject.native?.sizes.links ?? 0, 33);
  },
  { maxLinks: 32 },
);

alone(
  "asks for more symbols, then for the whole list, when a sketch is too small",
  ({ stage, subject, forger }) => {
    const link = nth(forger.members(subject, 2), 0);
    link.answers = false;
    const isAsked = () => link.got("probe").some(({ fingerprint }) => fingerprint !== undefined);
    stage.until("the peer begins an exchange", isAsked, 5_000);
    const { seq } = nth(
      link.got("probe").filter(({ fingerprint }) => fingerprint !== undefined),
      0,
    );
    const symbols = (length: number) => {
      const sketch = new Sketch(length);
      for (let item = 1; item < 2_000; item += 1) {
        sketch.add({ high: item * 7_919, low: item * 104_729, check: item * 31 });
      }
      return sketch.symbols;
    };
    const comparison = { type: "different", symbols: symbols(64) } as const;
    link.sends({ type: "probe-answer", seq, comparison });
    stage.pass(HEARD_MS);
    const [request] = link.got("symbols-request");
    stage.check("more symbols are requested", request !== undefined);
    link.sends({ type: "symbols", seq, from: 0, symbols: symbols(512) });
    stage.pass(HEARD_MS);
    stage.check(
      "the whole list is requested next",
      link.got("records-request").at(-1)?.all === true,
    );
  },
);

alone("names other members when too many ask for the whole list", ({ stage, subject, forger }) => {
  const link = forger.links(subject, nowhere(1));
  const member = nth(forger.members(subject, 1, 2), 0);
  stage.pass(LINKED_MS);
  for (let batch = 0; batch < 4; batch += 1) link.tells(tombstones(250, 1_000 + 250 * batch));
  stage.pass(LINKED_MS);
  const fingerprint = { count: 1, lanes: [1, 2, 3, 4] } as const;
  for (let seq = 1; seq <= 70; seq += 1) {
    link.sends({ type: "probe", seq, fingerprint });
  }
  stage.pass(500);
  const compared = link.got("probe-answer").map(({ comparison }) => comparison);
  const whole = compared.filter(({ type }) => type === "whole-list").length;
  stage.atMost("whole lists", whole, 60);
  stage.check("many whole lists are sent", whole > 40);
  const named = compared.flatMap((each) => (each.type === "busy" ? each.addresses : []));
  stage.check("later callers are referred to other members", named.includes(member.address));
});

alone(
  "asks for the whole record when an update builds on a missed one",
  ({ stage, subject, forger }) => {
    const member = nth(forger.members(subject, 2), 0);
    stage.pass(3_000);
    const before = member.got("probe").length;
    const record = forged(member.address, { version: 9 });
    const changed = { ...record, sinceVersion: 8, deletedKeys: [] };
    member.sends({ type: "rumors", records: [changed], first: true, unconfirmed: false });
    stage.pass(5);
    const asked = member.got("probe").slice(before);
    stage.check(
      "the whole record is requested",
      asked.some(({ fingerprint }) => fingerprint !== undefined),
    );
  },
);

alone(
  "relays an update without inventing its age, and passes on a leave",
  ({ stage, subject, forger }) => {
    const links = forger.members(subject, 3);
    const [reporter, listener, third] = [nth(links, 0), nth(links, 1), nth(links, 2)];
    stage.pass(5_000);
    reporter.tells(tombstones(1));
    stage.pass(HEARD_MS);
    const [untimed] = listener.got("rumors").slice(-1);
    stage.check(
      "the relayed update has no age",
      (untimed?.agesMs ?? []).every((age) => age === undefined),
    );
    reporter.tells([forged(reporter.address, { status: "left" })], { first: true });
    stage.pass(HEARD_MS);
    const said = listener.heardOf(reporter.address).at(-1);
    stage.check("the leave is passed on", said?.status === "left");
    const before = third.received.length;
    listener.sends({
      type: "indirect-probe",
      seq: 7,
      address: reporter.address,
      generation: GENERATION,
      qualityCheck: 0,
    });
    const heard = listener.heardOf(reporter.address).length;
    stage.pass(HEARD_MS);
    stage.check(
      "an indirect probe of a leaver is answered with its leave",
      listener.heardOf(reporter.address).length > heard,
    );
    stage.check("no other member is told again", third.received.length === before);
  },
);

alone("bounds the updates that go back to their reporter", ({ stage, subject, forger }) => {
  const links = forger.members(subject, 3);
  const [one, two] = [nth(links, 0), nth(links, 1)];
  stage.pass(LINKED_MS);
  let back = 0;
  for (let round = 0; round < 10; round += 1) {
    one.tells(tombstones(1, 5_000 + round));
    stage.pass(0.8);
    const updates = tombstones(20, 1_000 + 20 * round);
    one.tells(updates);
    two.tells(updates);
    stage.pass(HEARD_MS);
    back += updates.filter(({ address }) => two.heardOf(address).length > 0).length;
  }
  stage.atMost("updates that go back to their reporter", back, 40);
});

alone("reports how long its own update was delayed", ({ stage, subject, forger }) => {
  const link = nth(forger.members(subject, 1), 0);
  stage.pass(LINKED_MS);
  subject.peer.updateInfo({ name: "one" });
  stage.pass(0.5);
  subject.peer.updateInfo({ name: "two" });
  stage.pass(0.1);
  stage.sim.pause(subject);
  stage.pass(400);
  stage.sim.resume(subject);
  stage.pass(HEARD_MS);
  const last = link.got("rumors").findLast(({ records }) => records[0]?.name === "two");
  stage.check("the rumor carries its delay", (last?.agesMs?.[0] ?? 0) > 300);
});

scenario(
  "bounds concurrent dials to seeds",
  {
    peers: 1,
    start: "seeded",
    seedNamesOf: () => Array.from({ length: 20 }, (_, index) => nowhere(index)),
    options: { limits: { maxDials: 4 } },
    isChecked: false,
  },
  (stage) => {
    stage.pass(50);
    stage.atMost("links to seeds", stage.sim.peer(0).native?.sizes.links ?? 0, 4);
  },
);

scenario(
  "repeated stalls worsen local health up to its bound",
  { peers: 1, isChecked: false },
  (stage) => {
    const { sim } = stage;
    for (let round = 0; round < 12; round += 1) {
      sim.pause(sim.peer(0));
      stage.pass(1_500);
      sim.resume(sim.peer(0));
      stage.pass(50);
    }
    stage.atMost("local health", sim.peer(0).peer.health().score, 8);
    stage.check("the health score is high", sim.peer(0).peer.health().score > 5);
  },
);
