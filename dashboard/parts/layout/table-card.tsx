// A card with a short table, which scrolls when the card is too narrow.

import { count } from "../../model/common/format.js";
import { CARD_ROWS } from "../../model/common/limits.js";
import { Table, type TableProps } from "./table.js";
import { Empty } from "./view.js";

interface TableCardProps<Row> extends Pick<TableProps<Row>, "rows" | "columns"> {
  readonly title: string;
  readonly note?: string;
  /** What to show when there are no rows. */
  readonly empty: string;
  /** Whether a narrow window shows each row as a block of labelled cells, so that no column is off the screen. */
  readonly stacks?: boolean;
}

/** Shows at most `CARD_ROWS` rows, with a note if there are more. */
export function TableCard<Row>(props: TableCardProps<Row>) {
  const { title, note, empty, stacks, rows, columns } = props;
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it
    <section class="card table-card" aria-label={title} tabIndex={0}>
      <h2>{title}</h2>
      {rows.length === 0 ? (
        <Empty>{empty}</Empty>
      ) : (
        <Table
          class={stacks ? "is-stacked" : ""}
          rows={rows.slice(0, CARD_ROWS)}
          columns={columns}
        />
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
