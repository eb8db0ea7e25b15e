// A gRPC client that sends arbitrary bytes, as a hostile or broken peer might.

import { fromBinary } from "@bufbuild/protobuf";
import { Client, credentials, type ServiceError, status } from "@grpc/grpc-js";
import { onTestFinished } from "vitest";
import { type PeerData, PeerDataSchema } from "../gen/gossip_pb.js";
import { type PeerDataFields, peerData } from "./wire.js";

/** The gRPC method of an exchange in the legacy protocol. */
export const SHARE_DATA = "/GossipService/ShareData";

/** The result of a call: its gRPC status, and the messages received before it. */
export interface RawAnswer {
  readonly code: status;
  readonly details: string;
  readonly messages: readonly Buffer[];
}

/** Options with which {@link RawClient.call} can deviate from a well-behaved caller. */
export interface RawCallOptions {
  /** Whether the caller closes its side once it has sent everything. Default true. */
  readonly halfCloses?: boolean;
  /** How long the caller waits for the call's end, in milliseconds. Default 10,000. */
  readonly deadlineMs?: number;
}

/** A gRPC client of one peer that sends raw bytes. It is closed when the test ends. */
export class RawClient {
  readonly #client: Client;

  constructor(address: string) {
    this.#client = new Client(address, credentials.createInsecure(), {
      "grpc.use_local_subchannel_pool": 1,
    });
    onTestFinished(() => this.#client.close());
  }

  /** Makes one call that sends `messages` unchanged. */
  call(
    method: string,
    messages: readonly Buffer[],
    { halfCloses = true, deadlineMs = 10_000 }: RawCallOptions = {},
  ): Promise<RawAnswer> {
    const deadline = new Date(Date.now() + deadlineMs);
    const stream = this.#client.makeBidiStreamRequest(method, identity, identity, { deadline });
    const received: Buffer[] = [];
    return new Promise((resolve) => {
      stream.on("data", (message: Buffer) => received.push(message));
      stream.on("error", ({ code, details }: ServiceError) => {
        resolve({ code, details, messages: received });
      });
      stream.on("status", ({ code, details }) => {
        if (code === status.OK) resolve({ code, details, messages: received });
      });
      for (const message of messages) stream.write(message);
      if (halfCloses) stream.end();
    });
  }

  /** Runs a legacy exchange that sends `records`, and returns the status and the records in the answer. */
  async share(
    records: readonly PeerDataFields[],
    options: RawCallOptions = {},
  ): Promise<{ readonly code: status; readonly records: readonly PeerData[] }> {
    const { code, messages } = await this.call(SHARE_DATA, records.map(peerData), options);
    return { code, records: messages.map((message) => fromBinary(PeerDataSchema, message)) };
  }
}

function identity(bytes: Buffer): Buffer {
  return bytes;
}
