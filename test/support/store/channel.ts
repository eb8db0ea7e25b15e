// A mock store channel that records its frames, and never delays a page.

export function recordingChannel(address) {
  const [sent, acks] = [[], []];
  const sendNow = (sendPage) => sendPage(0);
  return {
    address,
    dialect: {},
    sent,
    pages: { waiting: 0, begin: sendNow, proceed: sendNow, startWaiting() {}, release() {} },
    pace: { onAck() {} },
    windowBytesOf: (bytes) => bytes,
    send(frame, bytes, { onAck } = {}) {
      sent.push({ ...frame, bytes });
      if (onAck) acks.push(onAck);
    },
    acknowledge: () => acks.shift()(0),
    /** Returns the kinds of the frames sent since the previous call of `take`. */
    take: () => sent.splice(0).map(({ kind }) => kind),
  };
}
