import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { renewTimers } from "../../base/platform-timers.js";
import { CertificateExpiry, expiredMessage } from "./certificate-expiry.js";

const START_MS = Date.UTC(2030, 0, 1);
const HOUR_MS = 3_600_000;

beforeEach(() => {
  vi.useFakeTimers({ now: START_MS });
  renewTimers();
});

afterEach(() => {
  vi.useRealTimers();
  renewTimers();
});

function followed(expiresAtMs: number) {
  const onEnd = vi.fn();
  const end = new CertificateExpiry(onEnd);
  end.follow(expiresAtMs);
  return { end, onEnd };
}

test("the certificate expiry callback fires exactly once, at the time of expiry", () => {
  const { onEnd } = followed(START_MS + 60 * 24 * HOUR_MS);
  vi.advanceTimersByTime(60 * 24 * HOUR_MS - 1);
  expect(onEnd).not.toHaveBeenCalled();
  vi.advanceTimersByTime(1);
  expect(onEnd).toHaveBeenCalledTimes(1);
  vi.advanceTimersByTime(24 * HOUR_MS);
  expect(onEnd).toHaveBeenCalledTimes(1);
});

test("the certificate expiry callback is cancelled when the certificate is replaced, and when close() is called", () => {
  const { end, onEnd } = followed(START_MS + HOUR_MS);
  end.follow(START_MS + 3 * HOUR_MS);
  vi.advanceTimersByTime(2 * HOUR_MS);
  expect(onEnd).not.toHaveBeenCalled();
  end.close();
  vi.advanceTimersByTime(2 * HOUR_MS);
  expect(onEnd).not.toHaveBeenCalled();
});

test("the expiry callback does not fire for a certificate that had already expired", () => {
  const { onEnd } = followed(START_MS - 1);
  vi.advanceTimersByTime(HOUR_MS);
  expect(onEnd).not.toHaveBeenCalled();
});

test("expiredMessage returns an error message from the moment a certificate expires, and undefined before that", () => {
  expect(expiredMessage(START_MS, START_MS - 1)).toBeUndefined();
  expect(expiredMessage(START_MS, START_MS)).toMatch(/expired \(2030-01-01T00:00:00.000Z\).*renew/);
});
