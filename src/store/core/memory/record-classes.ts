// The classes by which a table counts its values, so that the program of an atomic store needs no scan for its counts.

export const CLASS_COUNT = 512;

/** A value's class is the first byte of its key, and whether its own first byte is odd. */
export function classOf(keyByte: number, valueByte: number): number {
  return 2 * keyByte + (valueByte & 1);
}
