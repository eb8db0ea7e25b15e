// An empty table body that takes the place of the rows that are not rendered.

/**
 * Renders a spacer `px` pixels high, or nothing if `px` is 0. The spacer uses one cell without `colspan`, so that table
 * columns that the style sheet hides stay hidden.
 */
export function SpacerBody({ px }: { readonly px: number }) {
  return px === 0 ? null : (
    <tbody class="spacer" aria-hidden="true">
      <tr>
        <td style={{ height: `${px}px` }} />
      </tr>
    </tbody>
  );
}
