// Encodes and decodes `Tunnel` of proto/gossip/v1/gossip.proto.

import { TUNNEL_TYPES, type TunnelFrame } from "./core/tunnel.js";
import { type FrameCodec, sharedTag } from "./message-codec.js";

const MESSAGE_TUNNEL = 0x3a;
const TUNNEL = { kind: 0x08, id: 0x10, route: 0x1a, seq: 0x20, data: 0x2a } as const;
const MAX_ROUTE_LENGTH = 16;

export const TUNNEL_CODEC: FrameCodec<TunnelFrame> = {
  tags: sharedTag(TUNNEL_TYPES, MESSAGE_TUNNEL),
  heldBytes: ({ data }) => data?.length ?? 0,

  write(writer, { type, id, route, seq = 0, data }) {
    writer.number(TUNNEL.kind, TUNNEL_TYPES.indexOf(type));
    writer.number(TUNNEL.id, id);
    for (const address of route) writer.presentText(TUNNEL.route, address);
    writer.number(TUNNEL.seq, seq);
    if (data !== undefined) writer.bytes(TUNNEL.data, data);
  },

  read(reader, end, rejections) {
    let type: TunnelFrame["type"] | undefined;
    const frame: { id: number; route: string[]; seq?: number; data?: Uint8Array } = {
      id: 0,
      route: [],
    };
    while (reader.position < end) {
      const tag = reader.number();
      if (tag === TUNNEL.kind) type = TUNNEL_TYPES[reader.number()];
      else if (tag === TUNNEL.id) frame.id = reader.number();
      else if (tag === TUNNEL.route) frame.route.push(reader.text(reader.size()));
      else if (tag === TUNNEL.seq) frame.seq = reader.number();
      else if (tag === TUNNEL.data) frame.data = reader.copy(reader.size());
      else reader.skip(tag);
      if (frame.route.length > MAX_ROUTE_LENGTH) throw new Error("A tunnel's route is too long.");
    }
    reader.expectEnd(end);
    if (!Number.isSafeInteger(frame.id) || !Number.isSafeInteger(frame.seq ?? 0)) {
      throw new Error("A number of a tunnel is above 2^53.");
    }
    if (type === undefined) return void rejections.add("frame-unknown", "a frame of a tunnel");
    return { type, ...frame };
  },
};
