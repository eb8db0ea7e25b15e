export const config = { matcher: "/built" };

export function middleware() {}
