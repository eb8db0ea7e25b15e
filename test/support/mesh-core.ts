// A peer's messaging state machine (`MeshCore`) with the registry, request, topic and map services, but without the
// driver that performs I/O.

import { DEFAULT_LIMITS } from "../../src/base/core/limits.js";
import { ByteWriter } from "../../src/base/protobuf/byte-writer.js";
import { Maps } from "../../src/maps/core/maps.js";
import { mapCodec } from "../../src/maps/map-codec.js";
import { MeshCore } from "../../src/mesh/core/mesh-core.js";
import { MessageCodec } from "../../src/mesh/message-codec.js";
import { Registry } from "../../src/registry/core/registry.js";
import { registryCodec } from "../../src/registry/registry-codec.js";
import { RequestsCore } from "../../src/requests/core/requests-core.js";
import { requestCodec } from "../../src/requests/request-codec.js";
import { Topics } from "../../src/topics/core/topics.js";
import { topicCodec } from "../../src/topics/topic-codec.js";

function ignore() {}

export class WholeCore extends MeshCore {
  constructor(given, now) {
    super(given);
    const { context } = this;
    const join = { isLearning: false };
    this.mapListener = {
      onChanged: ignore,
      onCreated: ignore,
      onStampAhead: ignore,
      onStampBehind: ignore,
      onProgress: ignore,
    };
    const registry = new Registry(context);
    this.registry = registry;
    this.requests = new RequestsCore(context, {
      onServe: (served) => ({ type: "serve", served }),
      onAbort: (serveId, reason) => ({ type: "abort", serveId, reason }),
      onReply: (id, reply) => ({ type: "reply", id, reply }),
    });
    this.topics = new Topics({ ...context, registry, join, aloneAtMs: 0, onRoom: ignore }, now);
    this.maps = new Maps(context, this.mapListener, context.membership.wallMs);
    for (const service of [registry, this.requests, this.topics, this.maps]) this.add(service);
  }

  /**
   * Runs one processing step of the core, and returns its effects. Callbacks from the request service to the
   * application are returned as effects too.
   */
  effects(now) {
    this.concern();
    return this.step(now).map((effect) => (effect.type === "call" ? effect.call() : effect));
  }
}

export function encodeMessage(message, codec = wholeCodec()) {
  const writer = new ByteWriter();
  codec.write(writer, message);
  return writer.taken();
}

/** Returns a codec for the messages of all services in `WholeCore`. */
export function wholeCodec(limits = {}) {
  const all = { ...DEFAULT_LIMITS, ...limits };
  const codecs = [registryCodec, requestCodec, topicCodec, mapCodec];
  return codecs.reduce((codec, newCodec) => codec.add(newCodec(all)), new MessageCodec());
}
