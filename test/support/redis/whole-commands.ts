// Finds, from the table of commands, how each command reads or builds a whole collection.

import { PRIMARY_COMMANDS } from "../../../src/redis/core/commands/primary-commands.js";

/** Adds the items from ARGV[1] on, as many as ARGV[2] says. Short items take the most heap for their bytes. */
const adding = (step) =>
  `for i = ARGV[1], ARGV[1] + ARGV[2] - 1 do local id = tostring(1e7 + i) ${step} end`;
/** Adds 20 items with each command, which is about twice as fast. */
const addingMany = (command, item) =>
  `local words = {} ${adding(`
    for _, word in ipairs({${item}}) do words[#words + 1] = word end
    if i % 20 == 19 then redis.call('${command}', KEYS[1], unpack(words)) words = {} end`)}`;

/** For each category of commands, a script that fills a key, and the command that gives its size. */
export const KINDS = {
  list: [addingMany("RPUSH", "id"), "LLEN"],
  set: [addingMany("SADD", "id"), "SCARD"],
  hash: [addingMany("HSET", "id, 'text'"), "HLEN"],
  // These scores are valid positions too.
  sortedset: [addingMany("ZADD", "3.3777e15 + i, id"), "ZCARD"],
  stream: [
    `${adding("redis.call('XADD', KEYS[1], id, 'aa', 'bb', 'cc', 'dd', 'ee', 'ff')")} redis.pcall('XGROUP', 'CREATE', KEYS[1], 'g', 0)`,
    "XLEN",
  ],
  string: ["redis.call('APPEND', KEYS[1], ('x'):rep(50 * ARGV[2]))", "STRLEN"],
};
const KIND_OF = { geo: "sortedset", bitmap: "string" };

/** The words after a command's name. K is the collection, T a target, and N a count above its size. */
const FORMS =
  `K; K K; K T; T K; T K K; K 1; K N; K -N; K N WITHVALUES; K -N WITHVALUES; K -N WITHSCORES; K 0 COUNT N; K 0 -1;
  K 1 0; K 0 -1 WITHSCORES; K -inf +inf WITHSCORES; K +inf -inf WITHSCORES; K -inf +inf; K - +; K + -; T K 0 -1;
  2 K K; 2 K T; 2 K K WITHSCORES; T 2 K K; T 2 K T; 1 K LEFT COUNT N; 1 K MIN COUNT N; 1 1 K LEFT COUNT N;
  1 1 K MIN COUNT N; K 0 absent; K absent COUNT 0; K BEFORE absent x; K ALPHA STORE T; K BY nosort GET # GET #;
  K MAXLEN 0; K FULL COUNT 0; STREAMS K 0; GROUP g c STREAMS K >; K g - + N; K g c 0 0 COUNT N; K g; K g c; OR T K K;
  K 0 0 20000 km; K 0 0 20000 km WITHCOORD WITHDIST; K 10000010 20000 km WITHCOORD;
  K FROMLONLAT 0 0 BYRADIUS 20000 km WITHCOORD; T K FROMLONLAT 0 0 BYRADIUS 20000 km`
    .split(/;\s+/)
    .map((form) => form.split(" "));

/** These commands handle only the items that they name. Any other needs a form that it accepts. */
const BY_NAME =
  /^(b?lmove|b?rpoplpush|bitfield.*|[gs]etbit|setrange|p?setex|msetex|set|delifeq|smove|geo(add|dist)|pf.*|h(m?set|setnx|incr.*|p?expire.*|p?ttl|persist|[gs]etex|getdel)|zadd|zincrby|x(add|claim|ack|del|setid|group\|.*)|move|p?expire(at)?|(de|in)crby.*|(de|in)cr|lset|object\|freq)$/;

export function wordsOf(name, form, key) {
  const values = { K: key, T: "target", N: "900000", "-N": "-900000" };
  return [...name.split("|"), ...form.map((word) => values[word] ?? word)];
}

/** Returns each command's heaviest form for each of its types. `call` runs commands, and returns their replies. */
export async function findWholeCommands(call, kinds = Object.keys(KINDS)) {
  const [found, forgotten] = [[], []];
  for (const { name, keySpecs, categories, isScript } of PRIMARY_COMMANDS.values()) {
    const hasKeys = keySpecs.length > 0 && !isScript && !categories.includes("pubsub");
    if (!hasKeys || BY_NAME.test(name)) continue;
    const own = categories.map((each) => KIND_OF[each] ?? each).filter((each) => each in KINDS);
    const count = found.length;
    for (const kind of kinds.filter((each) => own.length === 0 || own.includes(each))) {
      const form = await heaviestForm(call, name, kind);
      if (form !== undefined) found.push({ name, kind, form });
    }
    if (found.length === count) forgotten.push(name);
  }
  return { found, forgotten };
}

/** Tries each form on a small collection, and weighs its reply and its changes. */
async function heaviestForm(call, name, kind) {
  let [best, bestWeight] = [undefined, -1];
  for (const form of FORMS) {
    const words = wordsOf(name, form, "small").map((word) => word.replace("900000", "30"));
    if (!fitsArity(name, words)) continue;
    const fill = ["EVAL", KINDS[kind][0], 1, "small", 0, 20];
    const usages = ["MEMORY USAGE small", "MEMORY USAGE target"];
    const replies = await call([
      "DEL small target",
      fill,
      usages[0],
      "MULTI",
      words,
      ...usages,
      "EXEC",
    ]);
    const [, reply, after, target] = replies.at(-1);
    const [bytesBefore, bytes, targetBytes] = [replies[2], after, target].map(
      (each) => Number(each.slice(1)) || 0,
    );
    const weight = String(reply).length + Math.max(0, bytesBefore - bytes) + targetBytes;
    if (reply[0] !== "-" && weight > bestWeight) [best, bestWeight] = [form, weight];
  }
  return best;
}

function fitsArity(name, words) {
  const { arity } = PRIMARY_COMMANDS.get(name);
  return arity < 0 ? words.length >= -arity : words.length === arity;
}
