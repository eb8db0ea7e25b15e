import { unstable_cache } from "next/cache";

const load = unstable_cache(async () => Math.random(), ["data"], { tags: ["data"] });

export async function GET() {
  return Response.json(await load());
}
