// Generates random Redis commands, transactions and scripts with awkward arguments.
//
// A template is a command whose lower-case words are placeholders. `[…]` is optional, `{…}` repeats up to three times,
// and `a|b` is a choice.

import * as basic from "./templates/basic.js";
import * as geo from "./templates/geo.js";
import * as sortedSets from "./templates/sorted-sets.js";
import * as streams from "./templates/streams.js";

const utf8 = (text) => Buffer.from(text).toString("latin1");
const INTEGERS = ["0", "1", "-1", "2", "-2", "3", "5", "-7", "100", "1000", "1001"];
const WIDE_INTEGERS = [
  "99999999999999",
  "9007199254740993",
  "9223372036854775807",
  "-9223372036854775807",
  "-9223372036854775808",
];
const NOT_NUMBERS = ["", "abc", " 1", "1 ", "+1", "01", "-0", "1.5", "9223372036854775808"];
const FLOATS =
  `0.1 0.2 -0.3 1.5 .5 5. 1e3 1E-7 3.0e10 1000.1 1e17 123456789.123456789 1e300 1e308 1e-320 1e400 1e-400
  1e5000 inf -inf +Infinity nan 0x10 0x1.8p1 1e . 1799072692123456 0.000123 100000123456793.125 2.98023223876953125e-8`.split(
    /\s+/,
  );
const TEXTS = ["a", "b", "c", "ab", "", "\0", "\xff\xfe", utf8("grüß 🙂"), '"\\\r\n', "{}", "null"];
const ODD_KEYS = [
  "",
  "\xff",
  "a*",
  "a\0b",
  utf8("ü␛#1:"),
  utf8("␛"),
  utf8("ключ"),
  "x".repeat(1_500),
];
const TYPES = { string: "s", hash: "h", set: "t", list: "l", zset: "z", stream: "x" };

const SOURCES = [basic, geo, sortedSets, streams];
const KEY_TEMPLATES = Object.fromEntries(
  Object.keys(TYPES).map((type) => [
    type,
    SOURCES.flatMap(({ TEMPLATES }) => TEMPLATES[type] ?? []),
  ]),
);
const ANY_TYPE = `${basic.LIFETIME_TEMPLATES}; TYPE key; DEL|UNLINK|EXISTS|TOUCH|MGET key [key]
  RENAME|RENAMENX key other|other|anykey; COPY key other|anykey [DB database] [REPLACE|x]; MOVE key database
  OBJECT FREQ key; OBJECT REFCOUNT nokey; OBJECT ENCODING nokey; MEMORY USAGE nokey [SAMPLES small]`;
const WITHOUT_KEY = `PING [text]; ECHO text; TIME; PUBLISH|SPUBLISH text value; PUBSUB NUMSUB|SHARDNUMSUB {text}; UNWATCH
  PUBSUB CHANNELS|SHARDCHANNELS [pattern]; PUBSUB NUMPAT; CLIENT SETNAME a|b|\xff; CLIENT GETNAME; CLIENT SETINFO lib-name|LIB-VER|x a|\xff
  SCRIPT EXISTS text {text}; SCRIPT LOAD text; SCRIPT KILL; EVAL_RO text 0; EVALSHA_RO text 0; NOSUCH {text}`;
const SEVERAL_KEYS = `DEL|UNLINK|EXISTS|TOUCH|MGET anykey {anykey}; MSET anykey value {anykey value}
  KEYS pattern; DBSIZE; SCAN 0 COUNT 1000000 [MATCH pattern] [TYPE type]; SCAN abc; SCAN 0 COUNT 0|x; RANDOMKEY
  SELECT 0|0|0|0|0|1|15|16|-1|x`;
const RARE = `FLUSHDB|FLUSHALL [SYNC|ASYNC|x]; SCRIPT FLUSH [ASYNC|x]; EXEC|DISCARD; HELLO 4|x
  SWAPDB database database`;
/** The commands that fill a collection past the sizes at which its encoding changes, here or in Redis. */
const FILLS = {
  string: (key, items) => ["APPEND", key, items.join("").repeat(10)],
  hash: (key, items) => ["HSET", key, ...items.flatMap((item) => [item, item])],
  set: (key, items) => ["SADD", key, ...items],
  list: (key, items) => ["RPUSH", key, ...items],
  zset: (key, items) => ["ZADD", key, ...items.flatMap((item, at) => [String((at % 7) - 2), item])],
};
/** A write that answers rightly but changes the wrong items shows only when the whole value is read. */
const WHOLE_READS = {
  string: (key) => ["GET", key],
  hash: (key) => ["HGETALL", key],
  set: (key) => ["SMEMBERS", key],
  list: (key) => ["LRANGE", key, "0", "-1"],
  zset: (key) => ["ZRANGE", key, "0", "-1", "WITHSCORES"],
  stream: (key) => ["XRANGE", key, "-", "+"],
};

/** These commands are not run in scripts, because their replies are random or unordered, or depend on the time. */
const UNSTABLE =
  /^([hsz]rand|spop|[hsz]scan|smembers|s(inter|union|diff)$|hkeys|hvals|hgetall|h?p?ttl|h?p?expiretime|xinfo|xpending)/i;
/** A wrong argument in these commands could make a short lifetime, an endless reply or a refused value. */
const NEVER_DAMAGED =
  /^(p?set(ex|range|bit)?$|[hm]setex|h?getex|h?p?expire|[hsz]rand|[hsz]scan|bitfield|object|memory)/i;
/** These commands run in a transaction, where they do not wait. */
const BLOCKING = /^(b[lrz]|xread)/i;

const CALL = "redis.call(unpack(ARGV))";
const SCRIPTS = [
  `return ${CALL}`,
  `return ${CALL.replace("call", "pcall")}`,
  `return {type(${CALL.replace("call", "pcall")}), redis.call('TYPE', KEYS[1])}`,
  `local isDone, reply = pcall(function() return ${CALL} end) return {isDone, isDone and reply or type(reply)}`,
  `${CALL} error('after a write')`,
  `${CALL} return cjson.decode(cjson.encode({redis.call('EXISTS', KEYS[1]), ARGV[1]}))`,
  `for index = 2, #ARGV do ARGV[index] = tonumber(ARGV[index]) or ARGV[index] end return ${CALL}`,
];

function withoutWaits(commands) {
  return commands.flatMap((words) =>
    BLOCKING.test(words[0]) ? [["MULTI"], words, ["EXEC"]] : [words],
  );
}

export class CommandMaker {
  readonly #random;

  constructor(random) {
    this.#random = random;
  }

  /** Returns commands to send in one pipeline. The connection is in no transaction after them. */
  step() {
    const { key, type } = this.#place();
    const one = () => this.#forKey(key, type);
    // Two changes abort a transaction at an agent, but not in Redis: that of a watched stream's groups, and the growth
    // of a watched string by a BITFIELD whose write fails.
    const cannotFail = (words) => !words.some((word) => /^fail$/i.test(word));
    const beforeExec = () => (type === "stream" ? [] : withoutWaits(one()).filter(cannotFail));
    const dice = this.#random();
    if (dice < 0.01 && type in FILLS) return [FILLS[type](key, this.#items())];
    if (dice < 0.55) return [...this.#repeat(8, () => withoutWaits(one())), WHOLE_READS[type](key)];
    if (dice < 0.7) return this.#script(key, type);
    if (dice < 0.82) return this.#transaction(() => this.#pick([one, () => this.#any()])());
    if (dice < 0.9)
      return [["WATCH", key], ...this.#repeat(2, beforeExec), ...this.#transaction(one)];
    if (dice < 0.995) return withoutWaits(this.#any());
    return [this.#fill(RARE)];
  }

  #items() {
    const prefix = this.#pick(["", "", "item ", "long ".repeat(30)]);
    return Array.from(
      { length: this.#pick([20, 40, 140, 600]) },
      () => prefix + Math.floor(this.#random() * 2_000),
    );
  }

  #place() {
    const type = this.#pick(Object.keys(TYPES));
    const dice = this.#random();
    const letter = dice < 0.9 ? TYPES[type] : this.#pick(Object.values(TYPES));
    return { type, key: dice < 0.1 ? this.#pick(ODD_KEYS) : letter + this.#pick(["1", "2"]) };
  }

  #any() {
    const { key, type } = this.#place();
    const make = this.#pick([
      () => this.#forKey(key, type),
      () => this.#script(key, type),
      () => [this.#fill(WITHOUT_KEY)],
      () => [this.#fill(SEVERAL_KEYS)],
    ]);
    return make();
  }

  #forKey(key, type) {
    const words = this.#fill(
      this.#random() < 0.2 ? ANY_TYPE : this.#pick(KEY_TEMPLATES[type]),
      key,
    );
    const isMultiKey = /^(del|unlink|exists|touch|mget)$/i.test(words[0]);
    if (!NEVER_DAMAGED.test(words[0]) && !isMultiKey && this.#random() < 0.05) this.#damage(words);
    // Redis expires keys lazily, so DBSIZE would count a key that MSETEX gave a past expiry. EXISTS makes Redis delete it.
    if (/^msetex$/i.test(words[0])) return [words, ["EXISTS", ...words.slice(2)]];
    // The servers pop different members, so what remains cannot be compared.
    return /^spop$/i.test(words[0]) ? [words, ["SCARD", key], ["DEL", key]] : [words];
  }

  #damage(words) {
    const at = 2 + Math.floor(this.#random() * (words.length - 1));
    const added = this.#random() < 0.6 ? [this.#pick([...NOT_NUMBERS, "NX", "WITHSCORES"])] : [];
    words.splice(at, this.#pick([0, 1]), ...added);
  }

  #script(key, type) {
    const [[name, ...args], ...later] = this.#forKey(key, type);
    if (UNSTABLE.test(name)) return [["EVALSHA", "f".repeat(40), this.#pick(["0", "1", "-1"])]];
    const source = this.#pick(SCRIPTS);
    // `tonumber` can change an argument's text, which could then name another key, or give a short lifetime.
    const isRisky = source.includes("tonumber") && (args.includes("") || NEVER_DAMAGED.test(name));
    return [["EVAL", isRisky ? SCRIPTS[0] : source, "1", key, name, ...args], ...later];
  }

  #transaction(make) {
    const end = this.#random() < 0.9 ? "EXEC" : "DISCARD";
    const nested =
      this.#random() < 0.03
        ? [this.#pick([["MULTI"], ["WATCH", "s1"], ["GET"], ["EXEC", "x"]])]
        : [];
    return [["MULTI"], ...this.#repeat(5, make), ...nested, [end]];
  }

  #fill(templates, key?) {
    let text = this.#pick(templates.split(/\s*[;\n]\s*/));
    const expand = (_, optional, repeated) =>
      optional === undefined
        ? `${repeated} `.repeat(this.#pick([0, 0, 1, 2, 3]))
        : this.#pick(["", optional]);
    while (/[[{]/.test(text)) text = text.replace(/\[([^[\]]*)\]|\{([^{}]*)\}/, expand);
    const words = text.trim().split(/ +/);
    return words.flatMap((word) => this.#word(this.#pick(word.split("|")), key));
  }

  #word(word, key) {
    const choose = (usual, ...rare) =>
      this.#pick(this.#random() < 0.8 ? usual : this.#pick([usual, ...rare]));
    const between = (low, high) => String(Math.floor(low + this.#random() * (high - low)));
    const badTimes = ["0", "-1", "abc", "9223372036854775807", "-9223372036854775808"];
    const makers = {
      key: () => key,
      other: () => (/^.[12]$/.test(key) ? key[0] + this.#pick(["1", "2"]) : this.#place().key),
      nokey: () => "absent",
      database: () => choose(["0", "1"], ["15", "16", "-1", "x", "4294967296"]),
      anykey: () => this.#place().key,
      type: () => this.#pick([...Object.keys(TYPES), "other"]),
      text: () => choose(TEXTS.slice(0, 4), TEXTS, TEXTS),
      value: () => this.#pick(this.#pick([TEXTS, INTEGERS, WIDE_INTEGERS, NOT_NUMBERS, FLOATS])),
      small: () => choose(INTEGERS.slice(0, 8), NOT_NUMBERS),
      integer: () => choose(INTEGERS, WIDE_INTEGERS, NOT_NUMBERS),
      float: () => choose(this.#pick([INTEGERS, FLOATS]), WIDE_INTEGERS, NOT_NUMBERS),
      bound: () =>
        this.#pick(["", "", "("]) + choose(["-inf", "+inf", ...INTEGERS], FLOATS, NOT_NUMBERS),
      cursor: () => choose(["0"], ["abc", "1 ", "-1", ""]),
      count: () => choose(["1000000"], ["0", "x"]),
      pattern: () =>
        this.#pick(["*", "a*", "?", "[a-h]?", "[^s]*", "x*x", "a\\*", "", "*\xff*", "s1"]),
      // Lifetimes are long and differ widely, so that the time between two servers' commands changes no comparison.
      duration: () => choose([between(1e7, 4e9)], badTimes),
      seconds: () => choose([between(4e9, 9e9)], ["1", "4000000000"], badTimes),
      milliseconds: () => choose([between(4e12, 9e15)], ["1", "4000000000000"], badTimes),
    };
    if (Object.hasOwn(makers, word)) return makers[word]();
    for (const { placeholders } of /^[a-z]{2}/.test(word) ? SOURCES : []) {
      const others = placeholders({ pick: (items) => this.#pick(items), choose, between });
      if (Object.hasOwn(others, word)) return others[word]();
    }
    return this.#random() < 0.2 ? word.toLowerCase() : word;
  }

  #repeat(most, make) {
    return Array.from({ length: Math.floor(this.#random() * (most + 1)) }, make).flat();
  }

  #pick(items) {
    return items[Math.floor(this.#random() * items.length)];
  }
}
