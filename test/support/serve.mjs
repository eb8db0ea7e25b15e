// The child's side of `Child.call`. It is plain JavaScript, for programs that must start without a TypeScript loader.

/**
 * Call this in a forked child. It answers each `Child.call()` of the parent with the function of that name in
 * `functions`, and exits the process when the parent disconnects. Calls that arrive before `serve` runs are queued, so
 * the child can start its peers first.
 */
export function serve(functions) {
  process.on("disconnect", () => process.exit());
  process.on("message", ({ callId, name, args }) => {
    if (callId === undefined) return;
    const run = async () => {
      const called = functions[name];
      if (called === undefined) throw new Error(`the child serves no function ${name}`);
      process.send?.({ replyTo: callId, value: await called(...args) });
    };
    run().catch(({ message, stack, code }) => {
      process.send?.({ replyTo: callId, error: { message, stack, code } });
    });
  });
}
