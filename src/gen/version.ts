// Made by `npm run generate` from package.json; never edited by hand.

export const VERSION = "0.13.0";
