import { unstable_cache } from "next/cache";

export const generateStaticParams = () => [];

export default async function Page({ params }) {
  const { id } = await params;
  const price = await unstable_cache(async () => Math.random(), [id], { tags: [id] })();
  return (
    <main title={"x".repeat(id === "large" ? 600_000 : 1)}>{`${price} ${Math.random()}`}</main>
  );
}
