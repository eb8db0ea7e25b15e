// Replaces member addresses in a text with member names, because people know their machines by name.

/** Matches text that looks like an address: a host or a bracketed IPv6 address, followed by a port. */
const ADDRESS = /(?:\[[\da-fA-F:.%]+\]|[\w.-]+):\d{1,5}(?!\d)/g;

/** The text with each address that `nameOf` knows replaced by its name. */
export function withNames(text: string, nameOf: (address: string) => string | undefined): string {
  return text.replace(ADDRESS, (address) => nameOf(address) ?? address);
}
