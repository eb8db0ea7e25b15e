// The templates of the commands for strings, bitmaps, hashes, sets, lists and lifetimes.

const STRINGS = `GET key; GETDEL key; GETSET key value; STRLEN key; APPEND key value; SETNX key value
  SET key value; SET key value {NX|XX|GET|KEEPTTL}; SET key value [NX|XX] EX|PX duration [GET|KEEPTTL]
  SET key value EXAT seconds [NX|XX|GET]; SET key value PXAT milliseconds [EX duration]
  SET key value [NX|GET] IFEQ value [GET|XX|KEEPTTL]; SET key text; SET key text IFEQ text [EX duration]; DELIFEQ key text
  MSETEX 1 key value {NX|XX|KEEPTTL} [EX|PX duration]; MSETEX 2|2|small key value other|anykey value [NX|XX|GET] [PXAT milliseconds]
  SET key value EX duration EX duration; SET key value EX|PERSIST; SET key phrase; SET other phrase
  SETEX key duration value; PSETEX key duration value; GETEX key [PERSIST]; GETEX key EX|PX duration [PERSIST]
  GETEX key EXAT seconds; GETEX key PXAT milliseconds; GETEX key NX|GET|KEEPTTL|PX
  GETRANGE|SUBSTR key integer integer; GETRANGE key byteoffset byteoffset
  SETRANGE key small value; SETRANGE key byteoffset value
  INCR|DECR key; INCR key; INCRBY|DECRBY key integer; INCRBYFLOAT key float
  MGET key {other|anykey}; MSET|MSETNX key value {other|anykey value}; MSET|MSETNX key value other
  SET phrasekey phrase; LCS phrasekey key|anykey [LEN]; LCS key phrasekey IDX [MINMATCHLEN small] [WITHMATCHLEN]
  LCS phrasekey other {LEN|IDX|WITHMATCHLEN|MINMATCHLEN}`;

const BITMAPS = `SETBIT key bitoffset bit; GETBIT key bitoffset; BITCOUNT key [integer]
  BITCOUNT key integer integer [BYTE|BIT|x]; BITCOUNT key bitindex bitindex BIT [x]
  BITPOS key bit [integer [integer [BYTE|BIT|x]]]; BITPOS key bit bitindex bitindex BIT [x]
  BITOP AND|OR|XOR|x key|other|anykey key {other|anykey}; BITOP NOT key|other key [other]
  BITFIELD|BITFIELD_RO key {GET fieldtype fieldoffset} [OVERFLOW SAT]
  BITFIELD key {[OVERFLOW WRAP|SAT|FAIL] SET|INCRBY fieldtype fieldoffset fieldvalue} [GET fieldtype fieldoffset]
  BITFIELD key OVERFLOW WRAP|SAT|FAIL|x INCRBY fieldtype fieldoffset integer
  BITFIELD|BITFIELD_RO key SET|INCRBY fieldtype fieldoffset [fieldvalue]`;

const FIELDS = "FIELDS 1 text|FIELDS 2 text text|FIELDS 3 a b c|FIELDS small {text}".split("|");
const FIELD_LIFETIMES = FIELDS.map(
  (
    fields,
  ) => `HEXPIRE|HPEXPIRE key duration {NX|XX|GT|LT} ${fields}; HEXPIRE key duration [x] ${fields}
    HEXPIREAT key seconds [NX|XX|GT|LT] ${fields}; HPEXPIREAT key milliseconds [NX|XX|GT|LT] ${fields}
    HTTL|HPTTL|HEXPIRETIME|HPEXPIRETIME|HPERSIST|HGETDEL key ${fields}; HGETEX key {PERSIST|KEEPTTL|NX} ${fields}
    HGETEX key [PERSIST] EX|PX duration ${fields}; HGETEX key EXAT seconds ${fields}
    HSETEX key {NX|XX|FNX|FXX|KEEPTTL} [EX|PX duration] ${fields.replace(/text|\b[abc]\b/g, "$& value")}
    HSETEX key [FNX|FXX] PXAT milliseconds [PERSIST|GET] ${fields.replace(/text|\b[abc]\b/g, "$& value")}`,
).join(";");

export const TEMPLATES = {
  string: `${STRINGS}; ${BITMAPS}`,
  hash: [
    `HSET|HMSET key text value {text value}; HSET|HMSET key text value text; HSETNX key text value
    HGET|HEXISTS|HSTRLEN key text; HMGET|HDEL key text {text}; HLEN|HGETALL|HKEYS|HVALS key
    HINCRBY key text integer; HINCRBYFLOAT key text float
    HSCAN key cursor [MATCH pattern] COUNT count [NOVALUES|NOVALUES|NOSCORES]; HRANDFIELD key [small [WITHVALUES]]`,
    FIELD_LIFETIMES,
  ],
  set: `SADD key text {text}; SADD key value {value}; SADD key|other integer {integer}
    SREM|SMISMEMBER key text|integer {text|integer}; SISMEMBER key text|integer; SCARD|SMEMBERS key
    SSCAN key cursor [MATCH pattern] COUNT count; SRANDMEMBER|SPOP key [small]
    SMOVE key other|anykey text|integer; SINTER|SUNION|SDIFF key {other|other|anykey}
    SINTERSTORE|SUNIONSTORE|SDIFFSTORE key|other|anykey key {other|other|anykey}
    SINTERCARD 2 key other|anykey {LIMIT small}; SINTERCARD small key {other} [LIMIT]`,
  list: `LPUSH|RPUSH key text {text}; RPUSH key text text text {text}; LPUSHX|RPUSHX key text {text}
    LPOP|RPOP key [integer]; LLEN key; LINDEX key integer; LRANGE|LTRIM key integer integer; LRANGE key 0 -1
    LSET key small|1000 text; LINSERT key BEFORE|AFTER text text; LREM key small text
    LPOS key text [RANK small] [COUNT integer] [MAXLEN integer]
    LMOVE key other|anykey LEFT|RIGHT LEFT|RIGHT; RPOPLPUSH key other|anykey
    BLMOVE key other|anykey LEFT|RIGHT LEFT|RIGHT waitseconds; BRPOPLPUSH key other|anykey waitseconds
    BLPOP|BRPOP key {other|anykey} waitseconds
    LMPOP 2 key other|anykey LEFT|RIGHT [COUNT integer]; LMPOP small key {other} LEFT|RIGHT|x {COUNT small}
    BLMPOP waitseconds 2 key other|anykey LEFT|RIGHT [COUNT integer]; BLMPOP waitseconds small key LEFT|x`,
};

/** These apply to a key of any type. */
export const LIFETIME_TEMPLATES = `TTL|PTTL|EXPIRETIME|PEXPIRETIME|PERSIST key
  EXPIRE|PEXPIRE key duration {NX|XX|GT|LT}; EXPIRE key duration x
  EXPIREAT key seconds [NX|XX|GT|LT]; PEXPIREAT key milliseconds [NX|XX|GT|LT]`;

export function placeholders({ pick, choose, between }) {
  // Avoid offsets that only an agent would refuse: those between its limit for a value and Redis's limit.
  const badOffsets = ["-1", "abc", "", "01", "4294967296", "9223372036854775807"];
  // These offsets lie around the end of a string's fourth chunk, where a string also stops being plain.
  const bitOffset = () => choose([between(0, 100)], [between(262_100, 262_200)], badOffsets);
  return {
    phrase: () => Array.from({ length: Number(between(0, 20)) }, () => pick([..."abc"])).join(""),
    // LCS gets one short string, because only an agent would refuse two long ones.
    phrasekey: () => "phrase",
    byteoffset: () => choose([between(0, 20)], [between(32_760, 32_776)], badOffsets),
    bit: () => choose(["0", "1"], ["2", "-1", "x"]),
    bitoffset: bitOffset,
    bitindex: () => between(-40, 40),
    fieldtype: () =>
      choose(
        ["u1", "u8", "i8", "i64", "u63", `i${between(1, 65)}`, `u${between(1, 64)}`],
        ["u64", "i65", "i0", "i", "x8", "I8", "u08"],
      ),
    fieldoffset: () => (pick([true, false]) ? bitOffset() : `#${between(-1, 8)}`),
    // Redis's own overflow check overflows when SET gets a value near -2^63.
    fieldvalue: () =>
      choose(
        ["0", "1", "-1", "127", "128", "-128", "-129", "255", "256", between(-70_000, 70_000)],
        ["9223372036854775807", "4611686018427387904", "-4611686018427387905", "abc"],
      ),
    waitseconds: () => choose(["0", "1", "0.01"], ["-1", "abc", ""]),
  };
}
