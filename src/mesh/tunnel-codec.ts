// Encodes and decodes `Tunnel` of proto/gossip/v1/gossip.proto.

import { NativeFields } from "../base/protobuf/native-fields.js";
import { TUNNEL_TYPES, type TunnelFrame } from "./core/tunnel.js";
import { type FrameCodec, sharedTag } from "./message-codec.js";

const MESSAGE_TUNNEL = 0x3a;
const TUNNEL = { kind: 0x08, id: 0x10, route: 0x1a, seq: 0x20, data: 0x2a } as const;
const MAX_HOPS = 16;

export const TUNNEL_CODEC: FrameCodec<TunnelFrame> = {
  tags: sharedTag(TUNNEL_TYPES, MESSAGE_TUNNEL),
  heldBytes: ({ data }) => data?.length ?? 0,

  write(writer, { type, id, route, seq = 0, data }) {
    writer.number(TUNNEL.kind, TUNNEL_TYPES.indexOf(type));
    writer.number(TUNNEL.id, id);
    for (const address of route) writer.presentText(TUNNEL.route, address);
    writer.number(TUNNEL.seq, seq);
    if (data?.length) writer.bytes(TUNNEL.data, data);
  },

  read(reader, end, rejections) {
    const fields = new NativeFields(reader, end);
    const type = TUNNEL_TYPES[fields.number(TUNNEL.kind)];
    if (type === undefined) return void rejections.add("frame-unknown", "a frame of a tunnel");
    const route: string[] = [];
    fields.each(TUNNEL.route, (_, to) => route.push(reader.text(to - reader.position)) <= MAX_HOPS);
    if (route.length > MAX_HOPS) throw new Error("A tunnel's route is too long.");
    const [id, seq] = [fields.safeInteger(TUNNEL.id), fields.safeInteger(TUNNEL.seq)];
    return { type, id, route, seq, data: new Uint8Array(fields.view(TUNNEL.data)) };
  },
};
