// The frame around each view: a heading, which receives the focus on navigation, and the view's controls.

import type { ComponentChildren } from "preact";
import { useEffect, useRef } from "preact/hooks";

interface ViewProps {
  readonly title: string;
  /** What the view shows, in one sentence. */
  readonly about?: ComponentChildren;
  readonly tools?: ComponentChildren;
  /** True for a view that fills the window instead of growing with its content. */
  readonly fills?: boolean;
  readonly children: ComponentChildren;
}

let hasShown = false;

export function View({ title, about, tools, fills = false, children }: ViewProps) {
  const heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => {
    document.title = `${title} · gossip`;
    // Move the focus to the heading on navigation, but not on page load, when the focus belongs at the top of the page.
    if (hasShown) {
      heading.current?.focus({ preventScroll: true });
      window.scrollTo(0, 0);
    }
    hasShown = true;
  }, [title]);
  return (
    <div class={fills ? "view is-filling" : "view"}>
      <header class="view-head">
        <div>
          <h1 ref={heading} tabIndex={-1}>
            {title}
          </h1>
          {about === undefined ? null : <p class="muted">{about}</p>}
        </div>
        {tools === undefined ? null : <div class="tools">{tools}</div>}
      </header>
      {children}
    </div>
  );
}

/** The placeholder for empty content. */
export function Empty({ children }: { readonly children: ComponentChildren }) {
  return <p class="empty">{children}</p>;
}
