export default function Page() {
  return <main>{`${process.env.NEXT_PHASE ?? "server"} ${Math.random()}`}</main>;
}
