// Shared helpers of the transport tests: a listening transport, calls as promises, and test messages.

import { expect, onTestFinished } from "vitest";
import type { GossipError } from "../../../src/base/core/errors.js";
import { DEFAULT_LIMITS } from "../../../src/base/core/limits.js";
import { GrpcTransport } from "../../../src/transport/grpc/grpc-transport.js";
import type {
  CallHandler,
  CallOutcome,
  CallRequest,
  ListenOptions,
  Transport,
} from "../../../src/transport/transport.js";

/** The gRPC method paths that the test servers serve. */
export const UNARY = "/test.Echo/Unary";
export const STREAM = "/test.Echo/Stream";

/** Answers a call with the messages that it received. */
export const echo: CallHandler = (call, respond) => respond(call.messages);

/** Accepts a call and never answers it. */
export const neverRespond: CallHandler = () => {};

/** Returns `transport`, and closes it when the test ends if it is still open. */
export function closedAtEnd<T extends Transport>(transport: T): T {
  onTestFinished(() => transport.close());
  return transport;
}

/** Creates a transport without TLS, which is closed when the test ends. */
export function newTransport(limits = {}): GrpcTransport {
  return closedAtEnd(new GrpcTransport({ ...DEFAULT_LIMITS, ...limits }));
}

/** Returns the default listen options of these tests, with `options` applied on top. */
function listenOptions(handler: CallHandler, options: Partial<ListenOptions> = {}): ListenOptions {
  return {
    address: "127.0.0.1:0",
    methods: [UNARY, STREAM],
    handler,
    maxMessages: 20_000,
    receiveTimeoutMs: 20_000,
    sendTimeoutMs: 20_000,
    ...options,
  };
}

/** Makes the transport listen, and returns its address. */
export async function listenWith(
  transport: Transport,
  handler: CallHandler,
  options: Partial<ListenOptions> = {},
): Promise<string> {
  const all = listenOptions(handler, options);
  const port = await transport.listen(all);
  return `${hostOf(all.address)}:${port}`;
}

/**
 * Makes a call, and resolves with its outcome. The default timeout is long enough that a healthy call never reaches it.
 */
export function callBy(
  transport: Transport,
  request: Partial<CallRequest> & Pick<CallRequest, "address">,
): Promise<CallOutcome> {
  return new Promise((resolve) => {
    transport.call(
      { method: STREAM, messages: [], timeoutMs: 20_000, maxMessages: 20_000, ...request },
      resolve,
    );
  });
}

/** Returns the messages of an answer as text. Fails the test if the call failed. */
export function textsOf(outcome: CallOutcome): string[] {
  if (outcome.type === "failed") expect.fail(`the call failed: ${outcome.error}`);
  return toTexts(outcome.messages);
}

export function toTexts(messages: readonly Uint8Array[]): string[] {
  return messages.map((bytes) => Buffer.from(bytes).toString());
}

/** Returns the error of a failed call. Fails the test if the call was answered. */
export function errorOf(outcome: CallOutcome): GossipError {
  if (outcome.type === "failed") return outcome.error;
  return expect.fail("the call was answered");
}

/** Encodes text as the bytes of one message. */
export function message(text: string): Uint8Array {
  return new Uint8Array(Buffer.from(text));
}

/** Returns `count` distinct messages. */
export function messagesOf(count: number): Uint8Array[] {
  return Array.from({ length: count }, (_, index) => message(`message ${index}`));
}

function hostOf(address: string): string {
  return address.slice(0, address.lastIndexOf(":"));
}
