/** The commit of the latest release, 0.11.0. */
export const RELEASE = "bdc4338";
