// The costs of the real transport, which the simulator charges to each peer. They are a least-squares
// fit to measurements over loopback.

/** The CPU time and bytes that each operation of the real transport costs one side of a connection. */
export interface Costs {
  /** CPU time to dial one connection, in milliseconds. */
  readonly dialMs: number;
  /** CPU time to accept one connection. */
  readonly acceptMs: number;
  /** CPU time to make a call, excluding its messages. */
  readonly callMs: number;
  /** CPU time to answer a call, excluding its messages. */
  readonly serveMs: number;
  /** CPU time to send one request message of a call. */
  readonly sendMessageMs: number;
  /** CPU time to send one response message of a call. */
  readonly answerMessageMs: number;
  /** CPU time to receive one message. */
  readonly receiveMessageMs: number;
  /** CPU time to send one frame on a link, in an event-loop iteration of its own. */
  readonly frameSendMs: number;
  /** CPU time to receive one frame on a link. */
  readonly frameReceiveMs: number;
  /** CPU time, on each side, of a port probe: a connection that is opened and closed without sending data. */
  readonly portProbeMs: number;
  /** CPU time for each kilobyte (1,000 bytes) sent or received. */
  readonly kilobyteMs: number;
  /** HTTP/2 overhead of a new connection, in bytes in each direction. */
  readonly dialBytes: number;
  /** HTTP/2 overhead of a call, in bytes in each direction, excluding its messages. */
  readonly callBytes: number;
  /** HTTP/2 overhead of one message, in bytes. */
  readonly messageBytes: number;
}

/** Measured on two Intel Xeon cores with Node 20. */
export const MEASURED_COSTS: Costs = {
  dialMs: 1.47,
  acceptMs: 0.591,
  callMs: 0.729,
  serveMs: 0.441,
  sendMessageMs: 0.0112,
  answerMessageMs: 0.0081,
  receiveMessageMs: 0.00868,
  frameSendMs: 0.116,
  frameReceiveMs: 0.138,
  portProbeMs: 0.0953,
  kilobyteMs: 0.00344,
  dialBytes: 112,
  callBytes: 30,
  messageBytes: 13.6,
};
