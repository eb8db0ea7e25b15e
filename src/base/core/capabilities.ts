// The protocol features that a peer announces, as a bitmask: in its hello, the first frame on a link, and in its
// metadata.

/** The 16 bits that the latest release always announces. A peer that lacks one is refused, so no other code checks them. */
export const REQUIRED_CAPABILITIES = 0b111_1110_1100_1111_1111;

/** The features that a member may lack. The next new feature takes the bit 2 ** 20. */
export const CAPABILITIES = {
  /**
   * This member accepts a direct registry link from every member of a small cluster. The bit is always set in a hello.
   * The metadata omits it if the member's connection limits are too low.
   */
  directLinks: 2 ** 15,
  /** This member publishes a ballot for each group in which it votes. */
  ballots: 2 ** 19,
} as const;

/** The bitmask of all features that this release supports. */
export const OWN_CAPABILITIES = Object.values<number>(CAPABILITIES).reduce(
  (sum, bit) => sum | bit,
  REQUIRED_CAPABILITIES,
);
