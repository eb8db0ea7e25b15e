// Finds and launches the browser for the dashboard tests. It uses an installed browser and never downloads one.

import { existsSync } from "node:fs";
import { type Browser, chromium } from "playwright-core";

const PLACES = [
  "/usr/bin/chromium",
  "/usr/bin/chromium-browser",
  "/usr/bin/google-chrome",
  "/usr/bin/google-chrome-stable",
  "/Applications/Chromium.app/Contents/MacOS/Chromium",
  "/Applications/Google Chrome.app/Contents/MacOS/Google Chrome",
];

/** Returns the path of Chromium, from the environment variable CHROMIUM or from the usual install locations. */
export function findBrowser(): string | undefined {
  const chosen = process.env["CHROMIUM"];
  return [...(chosen === undefined ? [] : [chosen]), ...PLACES].find((path) => existsSync(path));
}

/** Launches a headless Chromium. */
export function launchBrowser(): Promise<Browser> {
  const executablePath = findBrowser();
  if (executablePath === undefined) {
    throw new Error("no Chromium here: install it, or name it in the variable CHROMIUM");
  }
  // The sandbox needs privileges that containers lack. Disabling it is safe, because the tests open only this
  // repository's pages.
  return chromium.launch({ executablePath, args: ["--no-sandbox"] });
}
