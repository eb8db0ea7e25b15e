// A session ends a day after its first visit, unless you call sessions.touch.
// Behind a proxy, pass `{ xForwardedFor: true }` to getRequestIP, or else all clients share one rate limit.
// The limit does not apply to requests without a client address, as under `nuxt dev` or over a Unix socket.

const LIMIT = 10_000;

export default defineEventHandler(async (event) => {
  if (services === undefined) return;
  const { sessions, hits } = services;

  // While the server renders a page, its `useFetch` calls pass through here too, without an address.
  const address = getRequestIP(event);
  if (address !== undefined) {
    const { value: count } = await hits.increment(address);
    if (count > LIMIT) throw createError({ statusCode: 429, message: "Too many requests" });
    setResponseHeader(event, "ratelimit-remaining", `${LIMIT - count}`);
  }

  let sessionId = getCookie(event, "session") ?? "";
  if ((await sessions.get(sessionId)) === undefined) {
    sessionId = crypto.randomUUID();
    setCookie(event, "session", sessionId, {
      httpOnly: true,
      sameSite: "lax",
      secure: !import.meta.dev,
    });
    // `useFetch` forwards this request's cookies, and must find the new session.
    await sessions.set(sessionId, { visits: 0 });
    const { headers } = event.node.req;
    headers.cookie = `session=${sessionId}; ${headers.cookie ?? ""}`;
  }
  event.context.sessionId = sessionId;
});
