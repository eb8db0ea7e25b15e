// Prints a number for `string.format` as C does with an integer of 64 bits. The engine's integers have 32.

const RADIXES: Readonly<Record<string, number>> = { o: 8, x: 16, X: 16 };

/** The parameters are the parts of a conversion such as `%-#12.4x`, and the number's decimal digits. */
export function printInteger([
  flags = "",
  width,
  precision = "",
  letter = "d",
  digits = "0",
]: readonly string[]): string {
  const isSigned = letter === "d" || letter === "i";
  const value = converted(Math.trunc(Number(digits.replace("inf", "Infinity"))), isSigned);
  let text = (value < 0n ? -value : value).toString(RADIXES[letter]);
  text = text.padStart(Number(precision.slice(1)), "0");
  let prefix = "";
  if (value < 0n) prefix = "-";
  else if (isSigned) prefix = ["+", " "].find((flag) => flags.includes(flag)) ?? "";
  else if (flags.includes("#") && letter === "o") text = text.replace(/^0?/, "0");
  else if (flags.includes("#") && letter !== "u" && value !== 0n) prefix = "0x";
  if (flags.includes("0") && !flags.includes("-") && precision === "")
    text = text.padStart(Number(width) - prefix.length, "0");
  text = letter === "X" ? (prefix + text).toUpperCase() : prefix + text;
  return flags.includes("-") ? text.padEnd(Number(width)) : text.padStart(Number(width));
}

/** Converts as x86-64 does, also beyond the range. */
function converted(number: number, isSigned: boolean): bigint {
  if (!isSigned && number >= 2 ** 63) return number < 2 ** 64 ? BigInt(number) : 0n;
  const signed = Math.abs(number) < 2 ** 63 ? BigInt(number) : -(2n ** 63n);
  return isSigned ? signed : BigInt.asUintN(64, signed);
}
