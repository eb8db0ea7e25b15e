// A mock of the channel over which a store sends frames to another member. It records the frames, and applies no flow
// control to the pages of a shard transfer.

export function recordingChannel(address) {
  const [sent, acks] = [[], []];
  const sendNow = (sendPage) => sendPage(0);
  return {
    address,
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
