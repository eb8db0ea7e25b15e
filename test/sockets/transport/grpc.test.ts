// The conformance suite of the transport, run with and without TLS.

import { describe, expect, test, vi } from "vitest";
import type { GossipErrorCode } from "../../../src/base/core/errors.js";
import { DEFAULT_LIMITS } from "../../../src/base/core/limits.js";
import { GrpcTransport } from "../../../src/transport/grpc/grpc-transport.js";
import { TransportTls } from "../../../src/transport/tls/transport-tls.js";
import type {
  CallOutcome,
  IncomingCall,
  Respond,
  Transport,
} from "../../../src/transport/transport.js";
import { TestAuthority } from "../../support/certificates.js";
import { eventually } from "../../support/eventually.js";
import { startSilentHost, unusedAddress } from "../../support/hosts.js";
import {
  callBy,
  closedAtEnd,
  echo,
  errorOf,
  listenWith,
  message,
  messagesOf,
  neverRespond,
  STREAM,
  textsOf,
  toTexts,
  UNARY,
} from "./calling.js";
import { FAKE_TIMEOUT_MS, useFakeTimers } from "./fake-timers.js";
import { describeLinkEnds, describeLinks } from "./link-conformance.js";
import { describePortProbes } from "./port-probe-conformance.js";

const material = await (await TestAuthority.make()).issue();

describe.each(["plain", "TLS"])("%s", (kind) => {
  const newTransport = () => {
    const tls = kind === "TLS" ? new TransportTls(material) : undefined;
    return closedAtEnd(new GrpcTransport(DEFAULT_LIMITS, { tls }));
  };
  describe("a call", () => describeCalls(newTransport));
  describe("a call that fails", () => describeFailures(newTransport));
  describe("message limits", () => describeLimits(newTransport));
  describe("listening", () => describeListening(newTransport));
  describe("closing a transport", () => describeClosing(newTransport));
  describe("a link", () => describeLinks(newTransport));
  describe("a link that ends", () => describeLinkEnds(newTransport));
  describe("a port probe", () => describePortProbes(newTransport));
});

function describeCalls(newTransport: () => Transport): void {
  /** Returns a calling transport, and the address of an echo server. */
  async function callerAndEcho(): Promise<[Transport, string]> {
    const listener = newTransport();
    const address = await listenWith(listener, echo);
    return [newTransport(), address];
  }

  test.each([UNARY, STREAM])(
    "a transport call of %s delivers its message, and returns the answer",
    async (method) => {
      const calls: IncomingCall[] = [];
      const listener = newTransport();
      const address = await listenWith(listener, (call, respond) => {
        calls.push(call);
        respond([message("here it is")]);
      });
      const caller = newTransport();

      const outcome = await callBy(caller, { address, method, messages: [message("give me")] });

      expect(calls.map((call) => call.method)).toEqual([method]);
      expect(calls.map(({ messages }) => toTexts(messages))).toEqual([["give me"]]);
      expect(calls[0]?.dropped).toBe(0);
      expect(textsOf(outcome)).toEqual(["here it is"]);
      expect(outcome).toHaveProperty("dropped", 0);
    },
  );

  test.each([0, 1, 5, 10_000])(
    "a transport call carries %i messages in each direction, in order",
    async (count) => {
      const [caller, address] = await callerAndEcho();
      const messages = messagesOf(count);
      const outcome = await callBy(caller, { address, messages });
      expect(textsOf(outcome)).toEqual(toTexts(messages));
      expect(outcome).toHaveProperty("dropped", 0);
    },
  );

  test("a transport call carries empty messages without dropping them", async () => {
    const [caller, address] = await callerAndEcho();
    const messages = [message(""), message("between"), message("")];
    expect(textsOf(await callBy(caller, { address, messages }))).toEqual(["", "between", ""]);
  });

  test("a transport call carries a message of a megabyte in each direction", async () => {
    const [caller, address] = await callerAndEcho();
    const big = new Uint8Array(1_048_576).map((_, index) => index % 251);
    const outcome = await callBy(caller, { address, messages: [big] });
    if (outcome.type === "failed") throw outcome.error;
    expect(outcome.messages).toHaveLength(1);
    expect(Buffer.compare(outcome.messages[0] ?? message(""), big)).toBe(0);
  });

  test("each of 300 concurrent transport calls gets its own answer", async () => {
    const [caller, address] = await callerAndEcho();
    const texts = Array.from({ length: 300 }, (_, index) => `call ${index}`);
    const outcomes = await Promise.all(
      texts.map((text) => callBy(caller, { address, messages: [message(text), message("end")] })),
    );
    expect(outcomes.map(textsOf)).toEqual(texts.map((text) => [text, "end"]));
  });

  test("a transport call can be answered before an earlier call", async () => {
    const responds: Respond[] = [];
    const listener = newTransport();
    const address = await listenWith(listener, (_, respond) => responds.push(respond));
    const caller = newTransport();

    const first = callBy(caller, { address });
    await eventually(() => expect(responds).toHaveLength(1));
    const second = callBy(caller, { address });
    await eventually(() => expect(responds).toHaveLength(2));

    responds[1]?.([message("to the second")]);
    expect(textsOf(await second)).toEqual(["to the second"]);
    responds[0]?.([message("to the first")]);
    expect(textsOf(await first)).toEqual(["to the first"]);
  });

  test("a transport call uses only the first answer if the handler responds twice", async () => {
    const listener = newTransport();
    const address = await listenWith(listener, (_, respond) => {
      respond([message("first")]);
      respond([message("second")]);
    });
    const caller = newTransport();
    expect(textsOf(await callBy(caller, { address }))).toEqual(["first"]);
    expect(textsOf(await callBy(caller, { address }))).toEqual(["first"]);
  });
}

function describeFailures(newTransport: () => Transport): void {
  test("a transport call of a method that the server does not serve fails with CALL_UNSUPPORTED, and does not affect other calls", async () => {
    const address = await listenWith(newTransport(), echo);
    const caller = newTransport();
    const [unknown, known] = await Promise.all([
      callBy(caller, { address, method: "/test.Echo/NoSuchMethod" }),
      callBy(caller, { address, messages: [message("hello")] }),
    ]);
    expect(errorOf(unknown).code).toBe("CALL_UNSUPPORTED");
    expect(errorOf(unknown).message).toContain(address);
    expect(textsOf(known)).toEqual(["hello"]);
    expect(textsOf(await callBy(caller, { address, messages: [message("again")] }))).toEqual([
      "again",
    ]);
  });

  test.each(["", "nonsense", "127.0.0.1", "127.0.0.1:0", "127.0.0.1:99999", "a b:1", "host:1\n"])(
    "a transport call to %j, which is not a valid host:port, fails with CALL_UNREACHABLE",
    async (address) => {
      const caller = newTransport();
      const outcome = await callBy(caller, { address, timeoutMs: 600_000 });
      expect(errorOf(outcome).code).toBe("CALL_UNREACHABLE");
    },
  );

  test("a transport call that the handler does not answer fails with CALL_TIMEOUT, and a late answer does not affect the next call", async () => {
    const responds: Respond[] = [];
    const listener = newTransport();
    const address = await listenWith(listener, (_, respond) => responds.push(respond));
    const caller = newTransport();

    useFakeTimers();
    const outcome = callBy(caller, { address, timeoutMs: FAKE_TIMEOUT_MS });
    await eventually(() => expect(responds).toHaveLength(1));
    await vi.advanceTimersByTimeAsync(FAKE_TIMEOUT_MS);
    expect(errorOf(await outcome).code).toBe("CALL_TIMEOUT");

    responds[0]?.([message("too late")]);
    const next = callBy(caller, { address });
    await eventually(() => expect(responds).toHaveLength(2));
    responds[1]?.([message("in time")]);
    expect(textsOf(await next)).toEqual(["in time"]);
  });

  test("a transport call fails with CALL_UNREACHABLE if the server closes before it answers", async () => {
    const listener = newTransport();
    const responds: Respond[] = [];
    const address = await listenWith(listener, (_, respond) => responds.push(respond));
    const caller = newTransport();
    const call = callBy(caller, { address, timeoutMs: 600_000 });
    await eventually(() => expect(responds).toHaveLength(1));

    await listener.close();
    responds[0]?.([message("from the grave")]);
    expect(errorOf(await call).code).toBe("CALL_UNREACHABLE");
  });

  test("a transport call reports its outcome exactly once, and never synchronously", async () => {
    const listener = newTransport();
    const address = await listenWith(listener, echo);
    const mute = await listenWith(newTransport(), neverRespond);
    const nobody = await unusedAddress();
    const silent = (await startSilentHost()).address;
    const caller = newTransport();
    const ends: string[] = [];

    function begin(expected: "answered" | GossipErrorCode, request: Parameters<typeof callBy>[1]) {
      let hasReturned = false;
      const whole = {
        method: STREAM,
        messages: [],
        timeoutMs: 600_000,
        maxMessages: 1,
        ...request,
      };
      caller.call(whole, (outcome) => {
        const end = outcome.type === "answered" ? "answered" : outcome.error.code;
        ends.push(`${end}, expected ${expected}${hasReturned ? "" : ", before call() returned"}`);
      });
      hasReturned = true;
    }
    begin("answered", { address });
    begin("CALL_UNSUPPORTED", { address, method: "/test.Echo/NoSuchMethod" });
    begin("CALL_UNREACHABLE", { address: nobody });
    begin("CALL_UNREACHABLE", { address: "nonsense" });
    begin("CALL_TIMEOUT", { address: mute, timeoutMs: 200 });
    begin("CALL_TIMEOUT", { address: silent, timeoutMs: 200 });
    await eventually(() => expect(ends).toHaveLength(6));
    begin("STOPPED", { address: mute });
    begin("STOPPED", { address: silent });
    begin("STOPPED", { address: nobody });
    await caller.close();
    begin("STOPPED", { address });
    await listener.close();
    await eventually(() => expect(ends).toHaveLength(10));

    const expectedEnds = [
      "answered",
      "CALL_TIMEOUT",
      "CALL_TIMEOUT",
      "CALL_UNREACHABLE",
      "CALL_UNREACHABLE",
      "CALL_UNSUPPORTED",
      "STOPPED",
      "STOPPED",
      "STOPPED",
      "STOPPED",
    ].map((end) => `${end}, expected ${end}`);
    expect(ends.toSorted()).toEqual(expectedEnds.toSorted());
  });
}

function describeLimits(newTransport: () => Transport): void {
  test("a transport drops and counts request messages beyond the listener's maxMessages", async () => {
    const calls: IncomingCall[] = [];
    const listener = newTransport();
    const address = await listenWith(
      listener,
      (call, respond) => {
        calls.push(call);
        respond([]);
      },
      { maxMessages: 3 },
    );
    const caller = newTransport();
    for (const count of [3, 4, 1_000]) {
      const outcome = await callBy(caller, { address, messages: messagesOf(count) });
      expect(textsOf(outcome)).toEqual([]);
    }
    expect(calls.map((call) => [call.messages.length, call.dropped])).toEqual([
      [3, 0],
      [3, 1],
      [3, 997],
    ]);
    const kept = ["message 0", "message 1", "message 2"];
    expect(calls.map(({ messages }) => toTexts(messages))).toEqual([kept, kept, kept]);
  });

  test("a transport drops and counts reply messages beyond the caller's maxMessages", async () => {
    const address = await listenWith(newTransport(), echo);
    const caller = newTransport();
    for (const [count, dropped] of [
      [3, 0],
      [4, 1],
      [1_000, 997],
    ] as const) {
      const messages = messagesOf(count);
      const outcome = await callBy(caller, { address, messages, maxMessages: 3 });
      expect(textsOf(outcome)).toEqual(["message 0", "message 1", "message 2"]);
      expect(outcome).toHaveProperty("dropped", dropped);
    }
  });
}

function describeListening(newTransport: () => Transport): void {
  test("transport.listen() on an address that is in use fails with ADDRESS_IN_USE, and succeeds after the address is released", async () => {
    const first = newTransport();
    const held = await listenWith(first, echo);
    const second = newTransport();
    await expect(listenWith(second, echo, { address: held })).rejects.toMatchObject({
      code: "ADDRESS_IN_USE",
      message: expect.stringContaining(held),
    });
    await first.close();
    expect(await listenWith(second, echo, { address: held })).toBe(held);
  });

  test.each(["", "nonsense", "127.0.0.1", "127.0.0.1:port", "::1:7946", "127.0.0.1:99999"])(
    "transport.listen() rejects the address %j with INVALID_ADDRESS",
    async (address) => {
      const transport = newTransport();
      await expect(listenWith(transport, echo, { address })).rejects.toMatchObject({
        code: "INVALID_ADDRESS",
      });
    },
  );

  test("a second transport.listen() fails with LISTEN_FAILED, and the first listener keeps serving", async () => {
    const transport = newTransport();
    const address = await listenWith(transport, echo);
    await expect(listenWith(transport, echo)).rejects.toMatchObject({ code: "LISTEN_FAILED" });
    const outcome = await callBy(transport, { address, messages: [message("still here")] });
    expect(textsOf(outcome)).toEqual(["still here"]);
  });

  test("transport.listen() on a closed transport fails with STOPPED", async () => {
    const transport = newTransport();
    await transport.close();
    await expect(listenWith(transport, echo)).rejects.toMatchObject({ code: "STOPPED" });
  });
}

function describeClosing(newTransport: () => Transport): void {
  test("transport.close() fails pending calls with STOPPED before it resolves", async () => {
    const mute = await listenWith(newTransport(), neverRespond);
    const addresses = [mute, (await startSilentHost()).address, await unusedAddress()];
    const caller = newTransport();
    const codes: string[] = [];
    for (const address of addresses) {
      const request = { address, method: UNARY, messages: [], timeoutMs: 20_000, maxMessages: 1 };
      caller.call(request, (outcome) => codes.push(errorOf(outcome).code));
    }
    await caller.close();
    expect(codes).toEqual(["STOPPED", "STOPPED", "STOPPED"]);
  });

  test("after transport.close() at a server, a previously connected caller's next call fails with CALL_UNREACHABLE", async () => {
    const listener = newTransport();
    const address = await listenWith(listener, echo);
    const caller = newTransport();
    expect(textsOf(await callBy(caller, { address, messages: [message("hi")] }))).toEqual(["hi"]);
    await listener.close();
    expect(errorOf(await callBy(caller, { address })).code).toBe("CALL_UNREACHABLE");
  });

  test("transport.close() can be called repeatedly, concurrently, and on an unused transport", async () => {
    const transport = newTransport();
    await listenWith(transport, echo);
    await Promise.all([transport.close(), transport.close()]);
    await transport.close();
    const unused = newTransport();
    await unused.close();
    await unused.close();
  });

  test("calling transport.close() from a call's callback still reports each call's outcome exactly once", async () => {
    const silent = (await startSilentHost()).address;
    const caller = newTransport();
    const codes: string[] = [];
    const closings: Promise<void>[] = [];
    for (const address of ["nonsense", silent, "nonsense", silent]) {
      const request = { address, method: UNARY, messages: [], timeoutMs: 20_000, maxMessages: 1 };
      caller.call(request, (outcome) => {
        codes.push(errorOf(outcome).code);
        closings.push(caller.close());
      });
    }
    await eventually(() => expect(codes).toHaveLength(4));
    await Promise.all(closings);
    expect(codes).toHaveLength(4);
  });

  test("transport.close() can be called from a handler, and from a call's callback", async () => {
    const listener = newTransport();
    let closing: Promise<void> | undefined;
    const address = await listenWith(listener, (_, respond) => {
      closing = listener.close();
      respond([message("too late")]);
    });
    const caller = newTransport();
    const silent = (await startSilentHost()).address;
    const other = callBy(caller, { address: silent });
    const outcome = await new Promise<CallOutcome>((resolve) => {
      caller.call(
        { address, method: UNARY, messages: [], timeoutMs: 20_000, maxMessages: 1 },
        (end) => {
          void caller.close().then(() => resolve(end));
        },
      );
    });
    expect(errorOf(outcome).code).toBe("CALL_UNREACHABLE");
    expect(errorOf(await other).code).toBe("STOPPED");
    await closing;
  });
}
