// An adapter for oidc-provider: `new Provider(issuer, { adapter: oidcAdapter(peer) })`.

import { errors } from "oidc-provider";

export function oidcAdapter(peer) {
  const store = peer.store("oidc");
  return (model) => {
    const key = (kind, id) => `${model}:${kind}:${id}`;
    const find = async (id) => id && store.get(key("id", id));
    const destroy = (id) => store.delete(key("id", id));
    return {
      find,
      destroy,
      findByUid: (uid) => store.get(key("uid", uid)).then(find),
      findByUserCode: (code) => store.get(key("code", code)).then(find),
      async upsert(id, payload, seconds = Infinity) {
        const lifetime = { ttlMs: Math.max(1, seconds * 1000) };
        if (payload.uid) await store.set(key("uid", payload.uid), id, lifetime);
        if (payload.userCode) await store.set(key("code", payload.userCode), id, lifetime);
        if (payload.grantId)
          await store.set(key("grant", `${payload.grantId}:${id}`), true, lifetime);
        await store.set(key("id", id), payload, lifetime);
      },
      consume: (id) =>
        store.update(key("id", id), (payload) => {
          if (!payload || payload.consumed) throw new errors.InvalidGrant("already consumed");
          return { ...payload, consumed: Math.floor(Date.now() / 1000) };
        }),
      async revokeByGrantId(grantId) {
        const prefix = key("grant", `${grantId}:`);
        for await (const found of store.keys({ prefix })) await destroy(found.slice(prefix.length));
      },
    };
  };
}
