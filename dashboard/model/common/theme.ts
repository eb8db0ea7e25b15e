// The light or dark theme, which follows the system unless the user chose one.

import { signal } from "@preact/signals";
import { storedText, storeText } from "./storage.js";

/** The themes that a user can choose. */
export type Theme = "system" | "light" | "dark";

const KEY = "gossip-theme";

const theme = signal<Theme>(stored());

/** Whether the dark theme is active. Code that draws on a canvas uses this to update its colours. */
export const isDark = signal(false);

function stored(): Theme {
  const value = storedText(KEY);
  return value === "light" || value === "dark" ? value : "system";
}

/**
 * Applies the theme to the page, and applies it again whenever the user's choice or the system's preference changes.
 */
export function followTheme(): void {
  const system = window.matchMedia("(prefers-color-scheme: dark)");
  const apply = (): void => {
    const chosen = theme.value;
    isDark.value = chosen === "system" ? system.matches : chosen === "dark";
    document.documentElement.dataset["theme"] = isDark.value ? "dark" : "light";
  };
  system.addEventListener("change", apply);
  theme.subscribe(apply);
}

/** Sets the theme, and saves it for the next visit. */
export function chooseTheme(chosen: Theme): void {
  theme.value = chosen;
  storeText(KEY, chosen);
}
