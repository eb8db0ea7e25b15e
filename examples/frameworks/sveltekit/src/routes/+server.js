// Load functions and form actions get the same locals, except while a page is prerendered.

export async function GET({ locals: { sessions, sessionId } }) {
  const updated = await sessions.update(sessionId, (session) => ({
    visits: (session?.visits ?? 0) + 1,
  }));
  return new Response(`Hello, visit ${updated?.visits}`);
}
