// The dialog for choosing the columns of the member table from the built-in columns and the metadata keys.

import { useState } from "preact/hooks";
import {
  COMMON_COLUMNS,
  type ColumnField,
  fieldName,
  isColumnField,
  keyField,
  USUAL_COLUMNS,
} from "../../model/member-table/fields.js";
import type { ListQuery } from "../../model/member-table/member-list.js";
import { rememberColumns } from "../../model/member-table/own-columns.js";
import { Dialog } from "../../parts/actions/dialog.js";
import { Icon } from "../../parts/icon.js";

interface ColumnsProps {
  /** The metadata keys to choose among. */
  readonly keys: readonly string[];
  readonly columns: readonly ColumnField[] | undefined;
  onChange(part: Partial<ListQuery>): void;
}

/** The button that opens the columns dialog. */
export function ColumnsButton(props: ColumnsProps) {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <button type="button" class="button" onClick={() => setOpen(true)}>
        <Icon name="columns" /> Columns
      </button>
      {isOpen ? <ColumnsDialog {...props} onClose={() => setOpen(false)} /> : null}
    </>
  );
}

function ColumnsDialog({
  keys,
  columns = USUAL_COLUMNS,
  onChange,
  onClose,
}: ColumnsProps & { onClose(): void }) {
  // Keep the list of metadata keys fixed while the dialog is open. Otherwise the checkboxes would move as members join
  // and leave.
  const [offered] = useState(keys);
  const choose = async (form: FormData): Promise<void> => {
    const chosen = form.getAll("column").map(String).filter(isColumnField);
    const isUsual = chosen.join() === USUAL_COLUMNS.join();
    rememberColumns(isUsual ? undefined : chosen);
    onChange({ columns: isUsual ? undefined : chosen });
  };
  return (
    <Dialog title="Columns" confirm="Show" onConfirm={choose} onClose={onClose}>
      <ColumnBoxes name="Of each member" fields={COMMON_COLUMNS} chosen={columns} />
      {offered.length === 0 ? null : (
        <ColumnBoxes name="Metadata" fields={offered.map(keyField)} chosen={columns} />
      )}
      <p class="muted small">Members can be filtered by the metadata that has a column.</p>
    </Dialog>
  );
}

interface ColumnBoxesProps {
  readonly name: string;
  readonly fields: readonly ColumnField[];
  readonly chosen: readonly ColumnField[];
}

function ColumnBoxes({ name, fields, chosen }: ColumnBoxesProps) {
  return (
    <fieldset class="field">
      <legend>{name}</legend>
      <div class="boxes">
        {fields.map((field) => (
          <label key={field} class="box">
            <input
              type="checkbox"
              name="column"
              value={field}
              defaultChecked={chosen.includes(field)}
            />
            <span>{fieldName(field)}</span>
          </label>
        ))}
      </div>
    </fieldset>
  );
}
