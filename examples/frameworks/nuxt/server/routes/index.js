export default defineEventHandler(async ({ context: { sessionId } }) => {
  const updated = await services.sessions.update(sessionId, (session) => ({
    visits: (session?.visits ?? 0) + 1,
  }));
  return `Hello, visit ${updated?.visits}`;
});
