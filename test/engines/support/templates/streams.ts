// The templates of the commands for streams. No id depends on the clock, so both servers generate the same ids.

const MAX = "18446744073709551615";
const WIDE_IDS = [`3-${MAX}`, `${MAX}-${MAX}`, MAX, "9007199254740993-4294967296", "4294967296-1"];
const ODD_IDS = ["0", "0-0", "01-+1", " 2", "1--0", "-", "+", "$", ">"];
const NOT_IDS = ["", "abc", "1-", "-1", "1--1", "1-1-1", "1 ", "(", "18446744073709551616"];

export const TEMPLATES = {
  stream: `XADD key newid text value {text value}; XADD key newid text text; XADD key 3-* text text
    XADD key newid text value; XADD key 3-* text value; XADD key NOMKSTREAM newid text value [text]
    XADD key [NOMKSTREAM] MAXLEN [~|=] integer [LIMIT integer] newid text value
    XADD key MINID [~|=] streamid [LIMIT integer] newid text value; XADD key LIMIT small newid text value
    XTRIM key MAXLEN [~|=] integer [LIMIT integer] [MINID streamid]; XTRIM key MINID [~|=] streamid [LIMIT integer]
    XTRIM key LIMIT small; XDEL key streamid {streamid}; XLEN key; XRANGE key - +; XREVRANGE key + - COUNT small
    XRANGE|XREVRANGE key idbound idbound [COUNT integer]
    XSETID key streamid [ENTRIESADDED small] [MAXDELETEDID streamid]
    XREAD [COUNT integer] [BLOCK small] STREAMS key streamid|0|$|+; XREAD [NOACK] [GROUP group consumer] STREAMS key [0]
    XREAD [COUNT small] STREAMS key other streamid|0|$ streamid|0|$
    XGROUP CREATE key group 0 MKSTREAM; XGROUP CREATE key group streamid|0|$ [MKSTREAM] [ENTRIESREAD small]
    XGROUP SETID key group streamid|0|$ [ENTRIESREAD small]; XGROUP DESTROY key group
    XGROUP CREATECONSUMER|DELCONSUMER key group consumer
    XREADGROUP GROUP group consumer COUNT 1|2 STREAMS key >; XREADGROUP GROUP group consumer STREAMS key >
    XREADGROUP GROUP group consumer [COUNT integer] [BLOCK small] [NOACK] STREAMS key streamid|0|>
    XREADGROUP GROUP group consumer [COUNT small] STREAMS key other streamid|> streamid|>
    XREADGROUP COUNT small NOACK STREAMS key >; XACK key group streamid {streamid}; XPENDING key group
    XPENDING key group [IDLE minidle] idbound|- idbound|+ integer [consumer]
    XCLAIM key group consumer minidle streamid {streamid} [FORCE] [JUSTID] [RETRYCOUNT small] [LASTID streamid]
    XCLAIM key group consumer minidle streamid {streamid} [FORCE] IDLE|TIME 0|-1|200000000|x
    XAUTOCLAIM key group consumer minidle idbound|0 [COUNT small] [JUSTID]
    XINFO STREAM key; XINFO STREAM key FULL [COUNT small]; XINFO GROUPS key; XINFO CONSUMERS key group`,
};

export function placeholders({ pick, choose, between }) {
  const usualId = () => `${between(1, 4)}-${pick([between(0, 3), between(0, 10)])}`;
  const streamid = () => choose([usualId(), usualId(), between(0, 5)], WIDE_IDS, ODD_IDS, NOT_IDS);
  return {
    streamid,
    newid: () => choose([`${between(0, 4)}-*`, usualId()], [streamid()], ["-*", "1-1-*", "x-*"]),
    idbound: () => pick(["", "", "("]) + pick(["-", "+", streamid(), streamid()]),
    group: () => choose(["g"], ["g", "aa"], ["", "\xff", "g".repeat(300)]),
    consumer: () => choose(["b", "aa"], ["", "\xff", "a\0b", "c".repeat(300)]),
    // Each minimum idle time is 0 or very long, so the delay between the two servers' commands changes no result.
    minidle: () => choose(["0", "0", "100000000"], ["-1", "abc", "9223372036854775807"]),
  };
}
