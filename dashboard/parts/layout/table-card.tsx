// A card with a short table, which scrolls when the card is too narrow.

import type { ComponentChildren } from "preact";
import { count } from "../../model/common/format.js";
import { CARD_ROWS } from "../../model/common/limits.js";
import { Empty } from "./view.js";

interface TableCardProps<Row> {
  readonly title: string;
  readonly note?: string;
  /** What to show when there are no rows. */
  readonly empty: string;
  /** Whether a narrow window shows each row as a block of labelled cells, so that no column is off the screen. */
  readonly stacks?: boolean;
  readonly rows: readonly Row[];
  /**
   * The function that renders each column's cell, keyed by the column's heading. The first column is the row header.
   */
  readonly columns: Readonly<Record<string, (row: Row) => ComponentChildren>>;
}

/** Shows at most `CARD_ROWS` rows, with a note if there are more. */
export function TableCard<Row>(props: TableCardProps<Row>) {
  const { title, note, empty, stacks, rows, columns } = props;
  const cells = Object.entries(columns);
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it
    <section class="card table-card" aria-label={title} tabIndex={0}>
      <h2>{title}</h2>
      {rows.length === 0 ? (
        <Empty>{empty}</Empty>
      ) : (
        <table class={stacks ? "plain-table is-stacked" : "plain-table"}>
          <thead>
            <tr>
              {cells.map(([name]) => (
                <th key={name} scope="col">
                  {name}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {rows.slice(0, CARD_ROWS).map((row, index) => (
              <tr key={index}>
                {cells.map(([name, cell], column) =>
                  column === 0 ? (
                    <th key={name} scope="row">
                      {cell(row)}
                    </th>
                  ) : (
                    <td key={name} data-label={name}>
                      {cell(row)}
                    </td>
                  ),
                )}
              </tr>
            ))}
          </tbody>
        </table>
      )}
      {rows.length > CARD_ROWS && (
        <p class="muted small">
          These are the first {count(CARD_ROWS)} of {count(rows.length)}.
        </p>
      )}
      {rows.length > 0 && note !== undefined && <p class="muted small">{note}</p>}
    </section>
  );
}
