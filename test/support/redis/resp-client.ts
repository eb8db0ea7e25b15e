// A minimal client of Redis's protocol, which shows each reply's exact type. Strings hold one byte in each character.

import { once } from "node:events";
import { connect } from "node:net";

export function frameOf(words) {
  const bulks = words.map(String).map((word) => `$${word.length}\r\n${word}\r\n`);
  return `*${words.length}\r\n${bulks.join("")}`;
}

/**
 * Parses one reply, and returns it with the position after it, or undefined if it is incomplete. A simple reply is its
 * mark and its text, such as `+OK` or `$value`. An aggregate is an array that begins with its mark.
 */
export function parseReply(text, start = 0) {
  const end = text.indexOf("\r\n", start);
  if (end < 0) return undefined;
  const [mark, line] = [text[start], text.slice(start + 1, end)];
  let at = end + 2;
  if (line === "-1" && "$*".includes(mark)) return { reply: `_${mark}`, at };
  if ("$=".includes(mark)) {
    const reply = mark + text.slice(at, at + Number(line));
    at += Number(line) + 2;
    return at > text.length ? undefined : { reply, at };
  }
  if (!"*%~>".includes(mark)) return { reply: mark + line, at };
  const reply = [mark];
  while (reply.length <= Number(line) * (mark === "%" ? 2 : 1)) {
    const item = parseReply(text, at);
    if (item === undefined) return undefined;
    reply.push(item.reply);
    at = item.at;
  }
  return { reply, at };
}

export class RespClient {
  readonly socket;
  readonly closed;
  #text = "";
  #onInput = () => {};

  constructor(socket) {
    this.socket = socket.setEncoding("latin1").on("error", () => {});
    this.closed = new Promise((resolve) => socket.on("close", resolve));
    void this.closed.then(() => this.#onInput());
    socket.on("data", (text) => {
      this.#text += text;
      this.#onInput();
    });
  }

  static async connect(address) {
    const [host, port] = address.split(":");
    const socket = connect({ host, port: Number(port), noDelay: true });
    await once(socket, "connect");
    return new RespClient(socket);
  }

  write(text) {
    this.socket.write(text, "latin1");
  }

  /** Resolves with the next reply, or with undefined if the connection has closed. */
  async next() {
    for (;;) {
      const { reply, at = 0 } = parseReply(this.#text) ?? {};
      this.#text = this.#text.slice(at);
      if (reply !== undefined || this.socket.destroyed) return reply;
      await new Promise((resolve) => {
        this.#onInput = resolve;
      });
    }
  }

  async call(...words) {
    return (await this.pipeline([words]))[0];
  }

  /** Sends all commands at once. A command is a list of words, or a text with spaces between them. */
  async pipeline(commands) {
    this.write(commands.map((each) => frameOf(each.split?.(" ") ?? each)).join(""));
    const replies = [];
    for (const _ of commands) replies.push(await this.next());
    return replies;
  }
}
