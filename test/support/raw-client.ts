// A gRPC client that sends whatever bytes it is given: what a hostile or broken peer may do.

import { fromBinary } from "@bufbuild/protobuf";
import { Client, credentials, type ServiceError, status } from "@grpc/grpc-js";
import { onTestFinished } from "vitest";
import { type PeerData, PeerDataSchema } from "../gen/gossip_pb.js";
import { type PeerDataFields, peerData } from "./wire.js";

/** The path of an exchange. */
export const SHARE_DATA = "/GossipService/ShareData";

/** How a call ended: its gRPC status, and what came back before that. */
export interface RawAnswer {
  readonly code: status;
  readonly details: string;
  readonly messages: readonly Buffer[];
}

/** What {@link RawClient.call} may do otherwise than a well-behaved caller. */
export interface RawCallOptions {
  /** Whether the caller closes its side once it has sent everything. Default true. */
  readonly halfCloses?: boolean;
  /** How long the caller waits for the call's end, in milliseconds. Default 10,000. */
  readonly deadlineMs?: number;
}

/** Calls one peer; closed when the test ends. */
export class RawClient {
  readonly #client: Client;

  constructor(address: string) {
    this.#client = new Client(address, credentials.createInsecure(), {
      "grpc.use_local_subchannel_pool": 1,
    });
    onTestFinished(() => this.#client.close());
  }

  /** One call that sends `messages`, as they are. */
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

  /** An exchange that sends these records; gives the status and the records that come back. */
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
