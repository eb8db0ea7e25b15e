// The protocol features that a peer announces, as a bitmask: in its hello, the first frame on a link, and in its
// metadata.

/** The 16 bits of release 0.11.0. A peer that lacks one is refused, so no other code checks them. */
export const REQUIRED_CAPABILITIES = 0b111_1110_1100_1111_1111;

/** The features that a member may lack. The next new feature takes the bit 2 ** 19. */
export const CAPABILITIES = {
  /**
   * In a small cluster, every member may open a registry link to this one. Every hello has this bit, and the metadata
   * withholds it if the member accepts too few connections.
   */
  directLinks: 2 ** 15,
} as const;

/** The bitmask of all features that this release supports. */
export const OWN_CAPABILITIES = Object.values<number>(CAPABILITIES).reduce(
  (sum, bit) => sum | bit,
  REQUIRED_CAPABILITIES,
);
