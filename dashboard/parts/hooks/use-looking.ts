// Runs a polling task only while its component is mounted and the page is visible.

import { useEffect } from "preact/hooks";

/**
 * Runs the polling task `look` while the component is mounted and the page is visible. The task's signal is aborted
 * when the page is hidden or the component unmounts, and the task is restarted when the page becomes visible again.
 */
export function useWhileVisible(look: (signal: AbortSignal) => Promise<void>): void {
  useEffect(() => {
    let stop: AbortController | undefined;
    const update = (): void => {
      if (document.hidden) {
        stop?.abort();
        stop = undefined;
      } else if (stop === undefined) {
        stop = new AbortController();
        void look(stop.signal);
      }
    };
    document.addEventListener("visibilitychange", update);
    update();
    return () => {
      document.removeEventListener("visibilitychange", update);
      stop?.abort();
    };
  }, [look]);
}
