// What a person chose here, kept by the browser for the next visit. A page without storage goes on without.

/** What was kept under that key, if anything. */
export function storedText(key: string): string | undefined {
  try {
    return localStorage.getItem(key) ?? undefined;
  } catch {
    return undefined;
  }
}

/** Keeps it, where the browser does; else it holds for this visit. */
export function storeText(key: string, text: string): void {
  try {
    localStorage.setItem(key, text);
  } catch {
    // Nothing else depends on it.
  }
}
