// Templates for the commands of sorted sets, and for SORT.
//
// Some commands have keys of their own, because Redis's reply would otherwise be random:
// - A range by member is repeatable only if the scores are equal, or if Redis keeps the sorted set in a plain list.
// - SORT makes Redis convert a sorted set from a plain list to a skip list.
// - SORT leaves ties under ALPHA in the order of a hash table, and under BY with LIMIT in an arbitrary order.
// - A range with a negative offset is empty in a plain list, but counts from the end in a skip list.

const WEIGHTING = "[WEIGHTS weight weight] [AGGREGATE aggregate]";
const LIMIT = "[LIMIT offset integer]";
const SORT_LIMIT = "[LIMIT offset|offset|offset|-1 integer]";

const MEMBERS = `ZADD key float text {float text}; ZADD key small text small text {small text}
  ZADD key {NX|XX|GT|LT|CH|INCR} float text [float text]; ZADD key NX|XX|GT|LT [CH|INCR] small text
  ZINCRBY key float text; ZSCORE key text; ZRANK|ZREVRANK key text [WITHSCORE]; ZMSCORE|ZREM key text {text}; ZCARD key
  ZSCAN key cursor [MATCH pattern] COUNT count [NOSCORES|NOSCORES|NOVALUES]; ZRANDMEMBER key [small [WITHSCORES]]`;

const RANGES = `ZCOUNT|ZREMRANGEBYSCORE key bound bound; ZREMRANGEBYRANK key integer integer
  ZRANGE|ZREVRANGE key integer integer [REV] [LIMIT small small] [WITHSCORES]; ZRANGE key 0 -1 WITHSCORES
  ZRANGE key bound bound BYSCORE [REV] ${LIMIT} [WITHSCORES]
  ZRANGE|ZRANGEBYSCORE|ZREVRANGE key 0 1 {REV|BYSCORE|BYLEX|WITHSCORES|LIMIT}
  ZRANGEBYSCORE|ZREVRANGEBYSCORE key bound bound [WITHSCORES] ${LIMIT}
  ZRANGESTORE other|anykey key small small [REV]; ZRANGESTORE other key 0 -1 [WITHSCORES] ${LIMIT}
  ZRANGESTORE other key bound bound BYSCORE [REV] ${LIMIT}`;

const LEXICAL = `ZADD lexkey 0 text 0 text {0 text}; ZADD lexkey 0|0|0|1 text; DEL lexkey
  ZLEXCOUNT|ZREMRANGEBYLEX lexkey lexbound lexbound; ZLEXCOUNT key - +; ZRANGEBYLEX key - + ${LIMIT}
  ZRANGEBYLEX|ZREVRANGEBYLEX lexkey lexbound lexbound ${LIMIT}
  ZRANGE lexkey lexbound lexbound BYLEX [REV] ${LIMIT} [[WITHSCORES]]
  ZRANGESTORE key lexkey lexbound lexbound BYLEX [REV] ${LIMIT}
  ZADD smallzset 0 a|b|c; ZRANGEBYLEX smallzset - + LIMIT -1 integer`;

const POPS = `ZPOPMIN|ZPOPMAX key [integer]; BZPOPMIN|BZPOPMAX key {other|anykey} ztimeout
  ZMPOP 1 key MIN|MAX [COUNT integer]; ZMPOP 2|2|small other|anykey key MIN|MAX|LEFT [COUNT small]
  BZMPOP ztimeout 1 key MIN|MAX [COUNT integer]; BZMPOP ztimeout 2|2|small other key MIN|MAX [COUNT small]`;

const ALGEBRA = `ZUNION|ZINTER 2 key other|anykey|zsetinput ${WEIGHTING} [WITHSCORES]
  ZUNION|ZINTER 3 key other zsetinput [WEIGHTS weight weight weight] [AGGREGATE aggregate] WITHSCORES
  ZUNIONSTORE|ZINTERSTORE other|anykey 2 key other|anykey|zsetinput ${WEIGHTING}
  ZDIFF 2 key|zsetinput other|anykey [WITHSCORES]; ZDIFF 3 key other zsetinput WITHSCORES
  ZDIFFSTORE other|anykey 2 key other|anykey|zsetinput; SADD zsetinput text {text}; SREM zsetinput text {text}
  ZINTERCARD 2 key other|anykey|zsetinput [LIMIT integer]
  ZUNION|ZINTER|ZDIFF|ZINTERCARD 1|small key {WEIGHTS|AGGREGATE|WITHSCORES|LIMIT|MIN|1}
  ZUNIONSTORE|ZINTERSTORE|ZDIFFSTORE other 1|small key {WEIGHTS|AGGREGATE|WITHSCORES|LIMIT|MIN|1}`;

const SORTING = `RPUSH sortlist sortitem {sortitem}; SADD sortset sortitem {sortitem}
  ZADD sortzset small sortitem {small sortitem}; DEL sortlist|sortset|sortzset|sortweight
  SET sortweight small|float; HSET sorthash f small|text
  SORT|SORT_RO sortlist|sortset|sortzset [ALPHA] [ASC|DESC] ${SORT_LIMIT} {GET sortpattern}
  SORT|SORT_RO sortlist|sortzset BY sortpattern [DESC] ${SORT_LIMIT} {GET sortpattern}
  SORT|SORT_RO sortlist BY sortpattern ALPHA [DESC] {GET sortpattern}
  SORT sortlist|sortset|sortzset [BY sortpattern] [DESC] ${SORT_LIMIT} {GET sortpattern} STORE key
  SORT|SORT_RO sortlist|sortweight|sorthash {ALPHA|DESC|LIMIT|BY|GET|STORE|1}`;

export const TEMPLATES = {
  zset: [MEMBERS, MEMBERS, RANGES, LEXICAL, POPS, ALGEBRA].join("\n"),
  list: SORTING,
};

export function placeholders({ pick, choose }) {
  const sortitem = () => choose(["1", "2", "3", "10", "-1", "1.0"], ["a", "", " 2"]);
  const member = () => choose(["a", "ab", "b", "c"], ["", "\0", "aa", "\xff"]);
  return {
    offset: () => choose(["0", "1", "2"], ["100", "9223372036854775807", "x"]),
    weight: () => choose(["1", "2", "0", "-1", "0.1"], ["inf", "-inf", "1e308"], ["nan", "", "x"]),
    aggregate: () => choose(["SUM", "MIN", "max"], ["AVG"]),
    ztimeout: () => choose(["0", "1", "0.01"], ["-1", "x", ""]),
    zsetinput: () => "zinput",
    lexkey: () => "zlex",
    smallzset: () => "zsmall",
    lexbound: () => choose(["-", "+", `[${member()}`, `(${member()}`], ["", "a", "+a", "-\0"]),
    sortlist: () => "sort:list",
    sortset: () => "sort:set",
    sortzset: () => "sort:zset",
    sortitem,
    sortweight: () => `w:${sortitem()}`,
    sorthash: () => `o:${sortitem()}`,
    sortpattern: () => pick(["w:*", "w:*", "o:*->f", "o:*->g", "o:*->", "o:*", "w:*->f", "#", "x"]),
  };
}
