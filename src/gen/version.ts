// Made by `npm run generate` from package.json; never edited by hand.

export const VERSION = "0.12.0";
