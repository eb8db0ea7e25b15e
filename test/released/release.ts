/** The commit of the latest release, 0.12.0. */
export const RELEASE = "a4822f9";
