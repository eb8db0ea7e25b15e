// Reports when this peer's certificate expires, because other peers refuse its connections from then on.

import { setAlarm } from "../../base/time/alarm.js";

/** The message for an expired certificate; undefined if it has not expired. */
export function expiredMessage(expiresAtMs: number, nowMs: number): string | undefined {
  if (nowMs < expiresAtMs) return undefined;
  const at = new Date(expiresAtMs).toISOString();
  return `our certificate has expired (${at}), others refuse it: renew it with gossip certs renew, and reload`;
}

/** Calls back once when a certificate expires. It does not keep the process alive. */
export class CertificateExpiry {
  readonly #onEnd: () => void;
  #stopAlarm: () => void = () => {};

  constructor(onEnd: () => void) {
    this.#onEnd = onEnd;
  }

  /** Sets the expiry time to wait for, replacing the previous one. A time in the past does not trigger the callback. */
  follow(expiresAtMs: number): void {
    this.close();
    if (Date.now() < expiresAtMs) this.#stopAlarm = setAlarm(expiresAtMs, this.#onEnd);
  }

  close(): void {
    this.#stopAlarm();
  }
}
