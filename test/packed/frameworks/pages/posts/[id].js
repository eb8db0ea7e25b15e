export const getStaticPaths = () => ({ paths: ["/posts/built"], fallback: "blocking" });
export const getStaticProps = () => ({ props: { edition: Math.random() } });

export default function Page({ edition }) {
  return <main>{edition}</main>;
}
