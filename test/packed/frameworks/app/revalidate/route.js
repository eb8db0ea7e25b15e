import { revalidatePath, revalidateTag } from "next/cache";

export function GET({ nextUrl }) {
  const { path, tag, profile = { expire: 0 } } = Object.fromEntries(nextUrl.searchParams);
  if (path) revalidatePath(path);
  else revalidateTag(tag, profile);
  return new Response();
}
