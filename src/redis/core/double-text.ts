// Prints a double as Valkey does. Its digits are those of Loitsch's Grisu2. They read back as the same number, but are
// not always the shortest such digits, which JavaScript prints.

const DOUBLE = new DataView(new ArrayBuffer(8));
const HIDDEN_BIT = 1n << 52n;
/** Grisu2 has every eighth power of ten from this one on. */
const FIRST_POWER = -348;
/** The powers of ten that have been needed, each rounded to 64 bits. */
const POWERS = new Map<number, readonly [mantissa: bigint, exponent: number]>();
/** A scaled number has up to 60 bits after its point, so this factor makes room for all its decimal digits. */
const EXTRA_DIGITS = 20;
const EXTRA_SCALE = 10n ** BigInt(EXTRA_DIGITS);

export function doubleText(value: number): string {
  if (Number.isSafeInteger(value)) return Object.is(value, -0) ? "-0" : String(value);
  if (!Number.isFinite(value)) return String(value).replace("Infinity", "inf").toLowerCase();
  if (Number.isInteger(value) && Math.abs(value) <= 2 ** 62) return String(BigInt(value));
  return (value < 0 ? "-" : "") + laidOut(...digitsOf(Math.abs(value)));
}

/** Writes the number `digits` × 10 ^ `power`. */
function laidOut(digits: string, power: number): string {
  const point = digits.length + power;
  if (power >= 0 && power < 8) return digits + "0".repeat(power);
  if (power < 0 && (power > -7 || Math.abs(point - 1) < 4))
    return point > 0
      ? `${digits.slice(0, point)}.${digits.slice(point)}`
      : `0.${"0".repeat(-point)}${digits}`;
  const fraction = digits.length > 1 ? `.${digits.slice(1)}` : "";
  return `${digits[0]}${fraction}e${point > 0 ? "+" : ""}${point - 1}`;
}

function digitsOf(value: number): [digits: string, power: number] {
  const { low, middle, high, fractionBits, power } = scaledInterval(value);
  // The finest decimal unit that is wider than the interval has at most one multiple in it.
  const width = high - low;
  let unitDigits = String(width >> fractionBits).length;
  let unit = (10n ** BigInt(unitDigits)) << fractionBits;
  let multiple = high / unit;
  if (multiple * unit < low) {
    unitDigits -= 1;
    unit /= 10n;
    multiple = high / unit;
    while ((multiple - 1n) * unit >= low && 2n * (multiple * unit - middle) > unit) multiple -= 1n;
  }
  const all = String(multiple);
  const digits = all.replace(/0+$/, "");
  return [digits, unitDigits + all.length - digits.length - power];
}

/**
 * Returns the value and the interval of the numbers that round to it, multiplied by 10 ^ `power`. The product is rounded
 * to 64 bits, so the interval is narrowed by one unit at each end.
 */
function scaledInterval(value: number): Record<"low" | "middle" | "high", bigint> & {
  fractionBits: bigint;
  power: number;
} {
  DOUBLE.setFloat64(0, value);
  const biased = DOUBLE.getUint16(0) >> 4;
  const mantissa = (DOUBLE.getBigUint64(0) % HIDDEN_BIT) + (biased > 0 ? HIDDEN_BIT : 0n);
  // The ends of the interval need two more bits.
  const shift = biased > 0 ? 9 : 62 - mantissa.toString(2).length;
  const exponent = Math.max(1, biased) - 1_077 - shift;
  let power =
    FIRST_POWER + 8 * Math.trunc((Math.trunc(-(exponent + 87) * Math.log10(2)) - FIRST_POWER) / 8);
  while (exponent + powerOfTen(power)[1] + 64 < -60) power += 8;
  while (exponent + powerOfTen(power)[1] + 64 > -32) power -= 8;
  const [factor, factorExponent] = powerOfTen(power);
  const scaled = (quarters: bigint): bigint =>
    (((4n * mantissa + quarters) << BigInt(shift)) * factor + (1n << 63n)) >> 64n;
  return {
    low: (scaled(mantissa === HIDDEN_BIT ? -1n : -2n) + 1n) * EXTRA_SCALE,
    middle: scaled(0n) * EXTRA_SCALE,
    high: (scaled(2n) - 1n) * EXTRA_SCALE,
    fractionBits: BigInt(-(exponent + factorExponent + 64)),
    power: power + EXTRA_DIGITS,
  };
}

function powerOfTen(power: number): readonly [mantissa: bigint, exponent: number] {
  return POWERS.getOrInsertComputed(power, () => {
    const exponent = Math.floor(power * Math.log2(10)) - 63;
    const [tens, twos] = [10n ** BigInt(Math.abs(power)), 1n << BigInt(Math.abs(exponent))];
    const top = (power > 0 ? tens : 1n) * (exponent < 0 ? twos : 1n);
    const bottom = (power > 0 ? 1n : tens) * (exponent < 0 ? 1n : twos);
    return [(2n * top + bottom) / (2n * bottom), exponent];
  });
}
