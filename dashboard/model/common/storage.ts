// Saves the user's choices in the browser for the next visit. The page also works without storage.

/** The text saved under this key, if any. */
export function storedText(key: string): string | undefined {
  try {
    return localStorage.getItem(key) ?? undefined;
  } catch {
    return undefined;
  }
}

/** Saves the text if the browser allows it; otherwise the choice lasts for this visit. */
export function storeText(key: string, text: string): void {
  try {
    localStorage.setItem(key, text);
  } catch {
    // The storage is unavailable or full. The page works without it.
  }
}
