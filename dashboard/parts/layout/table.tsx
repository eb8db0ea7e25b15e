// A table whose columns are given as functions of a row.

import type { ComponentChildren } from "preact";

export interface TableProps<Row> {
  readonly class?: string;
  readonly rows: readonly Row[];
  /**
   * The function that renders each column's cell, keyed by the column's heading. The first column is the row header.
   */
  readonly columns: Readonly<Record<string, (row: Row) => ComponentChildren>>;
}

export function Table<Row>({ class: kind = "", rows, columns }: TableProps<Row>) {
  const cells = Object.entries(columns);
  return (
    <table class={`plain-table ${kind}`}>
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
        {rows.map((row, index) => (
          <tr key={index}>
            {cells.map(([name, cell], column) =>
              column === 0 ? (
                <th key={name} scope="row" data-label={name}>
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
  );
}
