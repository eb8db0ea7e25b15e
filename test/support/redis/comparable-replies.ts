// Removes from replies what may differ between two correct servers.

function mapLeaves(reply, change) {
  if (!Array.isArray(reply)) return change(reply);
  return [reply[0], ...reply.slice(1).map((item) => mapLeaves(item, change))];
}

function sorted(reply, width = 1) {
  if (!Array.isArray(reply)) return reply;
  const groups = [];
  for (let at = 1; at < reply.length; at += width) groups.push(reply.slice(at, at + width).join());
  return [reply[0], ...groups.sort()];
}

/** Hides the times and the sizes of Redis's own structures in a reply to XINFO or XPENDING. */
function withoutTimes(reply) {
  if (!Array.isArray(reply)) return /^:\d{13}$/.test(reply) ? ":time" : reply;
  const isPending = reply.length === 5 && /^\$\d+-\d+$/.test(reply[1]) && reply[3][0] === ":";
  return reply.map((item, at) => {
    const isHidden =
      (/^\$(idle|inactive|radix-tree-\w+)$/.test(reply[at - 1]) && item !== ":-1") ||
      (isPending && at === 3);
    return isHidden ? ":hidden" : withoutTimes(item);
  });
}

/** Removes from a reply what may differ: an unspecified order, a random choice, and a time. */
function comparable([given, ...args], reply) {
  const name = given.toLowerCase();
  // An error repeats the command's name as it was sent.
  const plain = mapLeaves(reply, (leaf) => (leaf[0] === "-" ? leaf.toLowerCase() : leaf));
  if (/rand|^spop|^time$/.test(name))
    return mapLeaves(plain, (leaf) => (leaf[0] === "-" ? leaf : leaf[0]));
  // Only Redis's large sorted sets keep the sign of a score of -0.
  if (/^(b?z|eval)/.test(name) && name !== "zscan")
    return mapLeaves(plain, (leaf) => leaf.replace(/^([$,])-0$/, (_, mark) => `${mark}0`));
  // If an XADD's sequence number overflows, Redis 7.0 chooses between two error texts by a stale errno.
  if (name === "xadd" && /^-err (elements are too large|.* equal or smaller)/.test(plain))
    return "-err the id is too small";
  if (/^x(info|pending)$/.test(name)) return withoutTimes(plain);
  if (/^(keys|smembers|s(inter|union|diff)|hkeys|hvals)$/.test(name)) return sorted(plain);
  if (name === "hgetall") return sorted(plain, 2);
  if (!name.endsWith("scan") || !Array.isArray(plain)) return plain;
  const hasPairs = /^[hz]/.test(name) && !/^no/i.test(args.at(-1));
  // The digits of a score depend on the encoding, which in Valkey stays when a sorted set shrinks.
  const isScore = (at) => name === "zscan" && hasPairs && at > 0 && at % 2 === 0;
  const items = plain[2].map((item, at) =>
    isScore(at) ? Number(item.slice(1).replace("inf", "Infinity")) + 0 : item,
  );
  return [plain[1], sorted(items, hasPairs ? 2 : 1)];
}

export function isAboutLifetimes([name]) {
  return /ttl$|expiretime$/i.test(name);
}

/** Pairs each reply of a pipeline with its command, also those within the reply to EXEC. */
export function* answered(commands, replies) {
  let queued = [];
  for (const [index, words] of commands.entries()) {
    const reply = replies[index];
    if (words[0] === "MULTI" && reply === "+OK") queued = [];
    if (reply === "+QUEUED") queued.push(words);
    if (words[0] !== "EXEC" || !Array.isArray(reply)) yield [words, comparable(words, reply)];
    else yield* reply.slice(1).map((each, at) => [queued[at], comparable(queued[at], each)]);
  }
}
