// A test double of a legacy peer (the original Go program), including that program's flaws, for the mixed-cluster
// tests. It shares no code with src/, and has its own codec, server and rules.
import { once } from "node:events";
import http2 from "node:http2";
import type { AddressInfo } from "node:net";
import { Client, credentials, Metadata, type ServiceError } from "@grpc/grpc-js";

const PING_PATH = "/GossipService/Ping";
const SHARE_DATA_PATH = "/GossipService/ShareData";
/**
 * A test-only header that marks the calls and answers of legacy peers, so that tests can distinguish them from those of
 * this library's peers.
 */
const ORIGINAL_HEADER = "x-sent-by-an-original";
const GRPC_OK = 0;
const GRPC_UNIMPLEMENTED = 12;
const GRPC_INTERNAL = 13;
/**
 * The minimum interval between two HTTP/2 keepalive pings on a connection. As in a gRPC server, a ping that arrives
 * sooner counts as a violation (a "strike").
 */
const KEEPALIVE_MIN_GAP_MS = 5 * 60_000;
/**
 * A connection is closed when it has sent more than this many keepalive pings too early. Each new call resets the
 * count.
 */
const KEEPALIVE_STRIKES_MAX = 2;

/** The wire record of one peer. `unknown` holds the encoded fields that the decoder does not recognize. */
export interface OriginalRecord {
  readonly addr: string;
  readonly version: number;
  readonly deleted: boolean;
  readonly name: string;
  readonly unknown: Uint8Array;
}

/** An event inside a legacy peer that a test can observe. */
export type Observation =
  /** A record arrived, either in another peer's call or in the answer to this peer's call. */
  | {
      readonly kind: "record";
      readonly via: "call" | "answer";
      /** Whether a legacy peer sent the record, as indicated by a test-only header. */
      readonly fromOriginal: boolean;
      readonly record: OriginalRecord;
    }
  /** An outgoing exchange completed. `error` is set if it failed. */
  | { readonly kind: "exchange"; readonly dialled: string; readonly error: string | undefined }
  | { readonly kind: "ping"; readonly dialled: string; readonly error: string | undefined }
  /** An HTTP/2 ping arrived. */
  | { readonly kind: "keepalive" };

export interface OriginalPeerOptions {
  /** Where to listen; port 0 lets the system choose. */
  readonly listen?: string;
  readonly name?: string;
  /** Encoded fields to append to the peer's own record, as a later protocol version might. */
  readonly unknown?: Uint8Array;
  readonly pingPeriodMs?: number;
  readonly seeds?: readonly string[];
  /** The timeout for pinging an address that accepts the connection but never answers. */
  readonly connectTimeoutMs?: number;
  readonly observe?: (observation: Observation) => void;
  /** Awaited before each ShareData call is answered. Tests use it to make a call hang. */
  readonly beforeAnswer?: () => Promise<void>;
}

interface Entry {
  record: OriginalRecord;
  /**
   * The gRPC client for the member. It is set when the member answers its first ping, and cleared when an exchange with
   * the member fails.
   */
  client: Client | undefined;
}

/** A running test double of a legacy peer. */
export class OriginalPeer {
  readonly #options: OriginalPeerOptions;
  readonly #server = http2.createServer();
  readonly #sessions = new Set<http2.ServerHttp2Session>();
  readonly #entries = new Map<string, Entry>();
  /** The round-robin queue of addresses for anti-entropy exchanges, least recently contacted first. */
  readonly #rotation: string[] = [];
  /** Every version of its own record that this peer has written. */
  readonly #written: OriginalRecord[] = [];
  readonly #calls = new Set<{ cancel(): void }>();
  #addr = "";
  #timer: NodeJS.Timeout | undefined;
  #exchanging = false;
  #stopped = false;

  private constructor(options: OriginalPeerOptions) {
    this.#options = options;
  }

  static async start(options: OriginalPeerOptions = {}): Promise<OriginalPeer> {
    const peer = new OriginalPeer(options);
    await peer.#listen(options.listen ?? "127.0.0.1:0");
    peer.#writeSelf({ ...blankRecord(peer.#addr), unknown: options.unknown ?? new Uint8Array() });
    if (options.name !== undefined) peer.updateSelfInfo({ name: options.name });
    peer.#startTicking();
    void peer.#addSeeds();
    return peer;
  }

  get addr(): string {
    return this.#addr;
  }

  updateSelfInfo({ name }: { readonly name: string }): void {
    const held = this.#entry(this.#addr).record;
    this.#writeSelf({ ...held, name, version: nextVersion(held.version) });
  }

  /** Every version of its own record that this peer has written, oldest first. */
  get written(): readonly OriginalRecord[] {
    return this.#written;
  }

  async #addSeeds(): Promise<void> {
    for (const seed of this.#options.seeds ?? []) await this.addSeed(seed);
  }

  /**
   * Pings `addr`. If it answers, lists it as a member and starts exchanging records with it. This also works for a
   * deleted member, and even for this peer's own address.
   */
  async addSeed(addr: string): Promise<void> {
    const client = await this.#connect(addr);
    if (client !== undefined) this.#dialFromNowOn(addr, client);
  }

  /** Processes a record as if another peer had sent it, so that a test needs no real caller. */
  hear(record: Omit<OriginalRecord, "unknown">): Promise<void> {
    return this.#storeAll([{ ...record, unknown: new Uint8Array() }]);
  }

  /** Returns the names of all members that are not deleted, by address, including this peer. */
  getMembers(): Map<string, string> {
    return new Map(this.#live().map(({ addr, name }) => [addr, name]));
  }

  /** Returns all records, including those of deleted members. */
  getRecords(): OriginalRecord[] {
    return [...this.#entries.values()].map(({ record }) => record);
  }

  /** The addresses that this peer exchanges with. */
  get dialled(): readonly string[] {
    return this.#rotation;
  }

  /** Stops abruptly, like a killed process. */
  async stop(): Promise<void> {
    if (this.#stopped) return;
    this.#stopped = true;
    clearInterval(this.#timer);
    for (const call of this.#calls) call.cancel();
    for (const entry of this.#entries.values()) entry.client?.close();
    for (const session of this.#sessions) session.destroy();
    this.#server.close();
    await once(this.#server, "close");
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  /** Starts one exchange per period. Like a Go ticker, it skips a period if the previous exchange is still running. */
  #startTicking(): void {
    const { pingPeriodMs = 100 } = this.#options;
    this.#timer = setInterval(() => void this.#exchangeWithNext(), pingPeriodMs);
  }

  // The methods below read and update the member records.

  #writeSelf(record: OriginalRecord): void {
    this.#written.push(record);
    this.#entries.set(this.#addr, { client: this.#entries.get(this.#addr)?.client, record });
  }

  #entry(addr: string): Entry {
    const entry = this.#entries.get(addr);
    if (entry === undefined) throw new Error(`no entry for ${addr}`);
    return entry;
  }

  #live(): OriginalRecord[] {
    return this.getRecords().filter(({ deleted }) => !deleted);
  }

  /**
   * Stores records one at a time, and pings each unknown address before it continues. A record about this peer itself
   * gets no special treatment.
   */
  async #storeAll(records: readonly OriginalRecord[]): Promise<void> {
    for (const record of records) {
      const entry = this.#entries.get(record.addr);
      if (entry === undefined) {
        // Store the record before the ping, so that it is kept unchanged if the address does not answer.
        this.#entries.set(record.addr, { record, client: undefined });
        const client = await this.#connect(record.addr);
        if (client !== undefined) this.#dialFromNowOn(record.addr, client);
      } else if (record.version > entry.record.version) {
        entry.record = record;
      }
    }
  }

  /**
   * Adds an address that has answered a ping to the round-robin of anti-entropy exchanges, and resets the address's
   * record to version 0 with no name. Changes nothing if the address is already in the round-robin.
   */
  #dialFromNowOn(addr: string, client: Client): void {
    if (this.#entries.get(addr)?.client !== undefined) {
      client.close();
      return;
    }
    this.#entries.set(addr, { record: blankRecord(addr), client });
    this.#rotation.unshift(addr);
  }

  #markDeleted(addr: string): void {
    const entry = this.#entry(addr);
    const version = nextVersion(entry.record.version);
    entry.record = { ...entry.record, deleted: true, version };
    entry.client?.close();
    entry.client = undefined;
    const index = this.#rotation.indexOf(addr);
    if (index >= 0) this.#rotation.splice(index, 1);
  }

  // The methods below make outgoing gRPC calls.

  async #exchangeWithNext(): Promise<void> {
    if (this.#exchanging) return;
    const dialled = this.#rotation.shift();
    if (dialled === undefined) return;
    this.#rotation.push(dialled);
    this.#exchanging = true;
    try {
      await this.#storeAll(await this.#shareData(dialled));
      this.#observe({ kind: "exchange", dialled, error: undefined });
    } catch (error) {
      if (this.#stopped) return;
      this.#markDeleted(dialled);
      this.#observe({ kind: "exchange", dialled, error: String(error) });
    } finally {
      this.#exchanging = false;
    }
  }

  /**
   * Sends all live records to the peer at `dialled`, and resolves with the records in its answer. If the call fails,
   * the records received so far are discarded. The call has no deadline.
   */
  #shareData(dialled: string): Promise<OriginalRecord[]> {
    const { client } = this.#entry(dialled);
    if (client === undefined) throw new Error(`${dialled} is not connected`);
    const records: OriginalRecord[] = [];
    const headers = new Metadata();
    headers.set(ORIGINAL_HEADER, "yes");
    const call = client.makeBidiStreamRequest(
      SHARE_DATA_PATH,
      encodeRecord,
      decodeRecord,
      headers,
      {},
    );
    this.#calls.add(call);
    call.on("status", () => this.#calls.delete(call));
    let fromOriginal = false;
    return new Promise((resolve, reject) => {
      call.on("metadata", (answered: Metadata) => {
        fromOriginal = answered.get(ORIGINAL_HEADER).length > 0;
      });
      call.on("data", (record: OriginalRecord) => {
        this.#observe({ kind: "record", via: "answer", fromOriginal, record });
        records.push(record);
      });
      call.on("error", reject);
      call.on("end", () => resolve(records));
      for (const record of this.#live()) call.write(record);
      call.end();
    });
  }

  /** Connects to `addr` and pings it. Returns the client if the ping is answered, and undefined otherwise. */
  async #connect(addr: string): Promise<Client | undefined> {
    if (this.#stopped) return undefined;
    const client = new Client(`dns:${addr}`, credentials.createInsecure(), {
      "grpc.use_local_subchannel_pool": 1,
      "grpc.enable_http_proxy": 0,
    });
    const error = await ping(client, Date.now() + (this.#options.connectTimeoutMs ?? 20_000));
    this.#observe({ kind: "ping", dialled: addr, error: error?.message });
    if (error === null && !this.#stopped) return client;
    client.close();
    return undefined;
  }

  // The methods below serve incoming gRPC calls.

  async #listen(listen: string): Promise<void> {
    const { hostname, port } = new URL(`http://${listen}`);
    const host = hostname.replace(/^\[|\]$/g, "");
    this.#server.on("session", (session) => this.#watchKeepalive(session));
    this.#server.on("stream", (stream, headers) => {
      stream.on("error", () => stream.destroy());
      this.#answer(stream, headers).catch((error: unknown) => {
        if (!stream.headersSent && !stream.destroyed) refuse(stream, GRPC_INTERNAL, String(error));
      });
    });
    this.#server.listen(Number(port), host);
    await once(this.#server, "listening");
    const { address, port: chosen } = this.#server.address() as AddressInfo;
    this.#addr = address.includes(":") ? `[${address}]:${chosen}` : `${address}:${chosen}`;
  }

  async #answer(
    stream: http2.ServerHttp2Stream,
    headers: http2.IncomingHttpHeaders,
  ): Promise<void> {
    const path = headers[":path"];
    const fromOriginal = headers[ORIGINAL_HEADER] !== undefined;
    if (path === PING_PATH) {
      await readMessages(stream);
      respond(stream, [new Uint8Array()]);
      return;
    }
    if (path !== SHARE_DATA_PATH) {
      refuse(stream, GRPC_UNIMPLEMENTED, `unknown method ${path}`);
      return;
    }
    const records = (await readMessages(stream)).map(decodeRecord);
    for (const record of records) {
      this.#observe({ kind: "record", via: "call", fromOriginal, record });
    }
    await this.#storeAll(records);
    await this.#options.beforeAnswer?.();
    if (stream.destroyed) return;
    respond(stream, this.#live().map(encodeRecord));
  }

  #watchKeepalive(session: http2.ServerHttp2Session): void {
    this.#sessions.add(session);
    session.on("close", () => this.#sessions.delete(session));
    session.on("error", () => session.destroy());
    let strikes = 0;
    let lastPingAt = Number.NEGATIVE_INFINITY;
    session.on("stream", () => {
      strikes = 0;
    });
    session.on("ping", () => {
      if (Date.now() - lastPingAt < KEEPALIVE_MIN_GAP_MS) strikes++;
      lastPingAt = Date.now();
      this.#observe({ kind: "keepalive" });
      if (strikes <= KEEPALIVE_STRIKES_MAX) return;
      session.goaway(
        http2.constants.NGHTTP2_ENHANCE_YOUR_CALM,
        0,
        new TextEncoder().encode("too_many_pings"),
      );
      session.destroy();
    });
  }

  #observe(observation: Observation): void {
    this.#options.observe?.(observation);
  }
}

function blankRecord(addr: string): OriginalRecord {
  return { addr, version: 0, deleted: false, name: "", unknown: new Uint8Array() };
}

/** Increments a version, wrapping around like an int32. */
function nextVersion(version: number): number {
  return (version + 1) | 0;
}

// The functions below are minimal gRPC client and server helpers.

function ping(client: Client, deadline: number): Promise<ServiceError | null> {
  return new Promise((resolve) => {
    client.makeUnaryRequest(
      PING_PATH,
      () => Buffer.alloc(0),
      () => ({}),
      {},
      new Metadata(),
      { deadline },
      (error) => resolve(error),
    );
  });
}

/** Reads all messages of a call. Resolves when the caller has half-closed the stream. */
async function readMessages(stream: http2.ServerHttp2Stream): Promise<Uint8Array[]> {
  const chunks: Buffer[] = [];
  for await (const chunk of stream) chunks.push(chunk);
  const bytes = Buffer.concat(chunks);
  const messages: Uint8Array[] = [];
  for (let at = 0; at < bytes.length;) {
    if (bytes[at] !== 0) throw new Error("compressed messages are not supported");
    const end = at + 5 + bytes.readUInt32BE(at + 1);
    if (end > bytes.length) throw new Error("a message is cut short");
    messages.push(bytes.subarray(at + 5, end));
    at = end;
  }
  return messages;
}

function respond(stream: http2.ServerHttp2Stream, messages: readonly Uint8Array[]): void {
  stream.respond(
    { ":status": 200, "content-type": "application/grpc+proto", [ORIGINAL_HEADER]: "yes" },
    { waitForTrailers: true },
  );
  stream.on("wantTrailers", () => stream.sendTrailers({ "grpc-status": String(GRPC_OK) }));
  for (const message of messages) {
    const prefix = Buffer.alloc(5);
    prefix.writeUInt32BE(message.length, 1);
    stream.write(Buffer.concat([prefix, message]));
  }
  stream.end();
}

function refuse(stream: http2.ServerHttp2Stream, status: number, message: string): void {
  stream.respond(
    {
      ":status": 200,
      "content-type": "application/grpc+proto",
      "grpc-status": String(status),
      "grpc-message": encodeURIComponent(message),
    },
    { endStream: true },
  );
}

// A hand-written protobuf codec for member records. The field numbers are: addr = 1, version = 2 (int32), deleted = 3,
// name = 4.

const WIRE_VARINT = 0;
const WIRE_BYTES = 2;

export function encodeRecord(record: OriginalRecord): Buffer {
  return Buffer.concat([
    encodeText(1, record.addr),
    record.version === 0 ? Buffer.alloc(0) : encodeField(2, WIRE_VARINT, varint(record.version)),
    record.deleted ? encodeField(3, WIRE_VARINT, varint(1)) : Buffer.alloc(0),
    encodeText(4, record.name),
    record.unknown,
  ]);
}

export function decodeRecord(bytes: Uint8Array): OriginalRecord {
  let { addr, version, deleted, name } = blankRecord("");
  const unknown: Uint8Array[] = [];
  const reader = new Reader(bytes);
  while (!reader.atEnd()) {
    const began = reader.at;
    const tag = Number(reader.varint());
    const value = reader.value(tag & 7);
    const isText = value instanceof Uint8Array;
    if (tag === ((1 << 3) | WIRE_BYTES) && isText) addr = text(value);
    else if (tag === ((2 << 3) | WIRE_VARINT) && !isText)
      version = Number(BigInt.asIntN(32, value));
    else if (tag === ((3 << 3) | WIRE_VARINT) && !isText) deleted = value !== 0n;
    else if (tag === ((4 << 3) | WIRE_BYTES) && isText) name = text(value);
    else unknown.push(bytes.subarray(began, reader.at));
  }
  return { addr, version, deleted, name, unknown: Buffer.concat(unknown) };
}

function text(bytes: Uint8Array): string {
  return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
}

function encodeText(field: number, value: string): Buffer {
  if (value === "") return Buffer.alloc(0);
  const bytes = Buffer.from(value);
  return encodeField(field, WIRE_BYTES, Buffer.concat([varint(bytes.length), bytes]));
}

function encodeField(field: number, wireType: number, payload: Uint8Array): Buffer {
  return Buffer.concat([varint((field << 3) | wireType), payload]);
}

/** Encodes a varint. A negative number is encoded as 64-bit two's complement, which takes ten bytes. */
function varint(value: number): Buffer {
  const bytes: number[] = [];
  let rest = BigInt.asUintN(64, BigInt(value));
  for (; rest > 0x7fn; rest >>= 7n) bytes.push(Number(rest & 0x7fn) | 0x80);
  bytes.push(Number(rest));
  return Buffer.from(bytes);
}

class Reader {
  at = 0;
  readonly #bytes: Uint8Array;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  atEnd(): boolean {
    return this.at >= this.#bytes.length;
  }

  varint(): bigint {
    let value = 0n;
    for (let shift = 0n; shift < 70n; shift += 7n) {
      const byte = this.#bytes[this.at++];
      if (byte === undefined) throw new Error("a record is cut short");
      value |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) return BigInt.asUintN(64, value);
    }
    throw new Error("a varint is too long");
  }

  /** Reads a field's payload: a bigint for a varint, and bytes for every other wire type. */
  value(wireType: number): bigint | Uint8Array {
    switch (wireType) {
      case WIRE_VARINT:
        return this.varint();
      case WIRE_BYTES:
        return this.#take(Number(this.varint()));
      case 1:
        return this.#take(8);
      case 5:
        return this.#take(4);
      default:
        throw new Error(`wire type ${wireType} is not supported`);
    }
  }

  #take(length: number): Uint8Array {
    const end = this.at + length;
    if (end > this.#bytes.length) throw new Error("a record is cut short");
    const bytes = this.#bytes.subarray(this.at, end);
    this.at = end;
    return bytes;
  }
}
