import { unstable_cache } from "next/cache";

export const runtime = "edge";

const load = unstable_cache(async () => Math.random(), ["edge"], { tags: ["edge"] });

export async function GET() {
  return Response.json(await load());
}
