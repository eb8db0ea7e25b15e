// An empty table body that takes the place of the rows that are not rendered.

/** The spacer; nothing if `px` is 0. It has one cell, so that hidden columns stay hidden. */
export function SpacerBody({ px }: { readonly px: number }) {
  return px === 0 ? null : (
    <tbody class="spacer" aria-hidden="true">
      <tr>
        <td style={{ height: `${px}px` }} />
      </tr>
    </tbody>
  );
}
