import { visits } from "../../gossip.mjs";

export async function GET() {
  const { value } = await (await visits()).increment("all");
  return Response.json(value);
}
