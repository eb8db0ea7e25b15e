// The search box above the member table, and the controls for its groups and columns.

import { useMemo } from "preact/hooks";
import { counted } from "../../model/common/format.js";
import { keysOf } from "../../model/member-table/choices.js";
import { isKeyField, keyField, keyOf } from "../../model/member-table/fields.js";
import type { ListQuery } from "../../model/member-table/member-list.js";
import type { MemberView } from "../../model/members/member-view.js";
import { Icon } from "../../parts/icon.js";
import { ColumnsButton } from "./columns-dialog.js";

interface SearchProps {
  readonly all: readonly MemberView[];
  /** How many members are shown. */
  readonly shown: number;
  readonly query: ListQuery;
  onChange(part: Partial<ListQuery>): void;
}

/** The search box, the group menu, the columns button and the number of members shown. */
export function MemberSearch({ all, shown, query, onChange }: SearchProps) {
  const { search, group, columns } = query;
  const keys = useMemo(() => {
    const used = [...(columns ?? []).filter(isKeyField), ...(group === undefined ? [] : [group])];
    return keysOf(all, used);
  }, [all, group, columns]);
  return (
    <div class="search">
      <label class="search-field">
        <Icon name="search" />
        <span class="visually-hidden">Search members by name, address or metadata</span>
        <input
          type="search"
          placeholder="Search name, address or metadata"
          value={search}
          autocomplete="off"
          spellcheck={false}
          onInput={(event) => onChange({ search: event.currentTarget.value })}
        />
      </label>
      <GroupMenu
        keys={keys}
        chosen={group === undefined ? "" : keyOf(group)}
        onChoose={(key) => onChange({ group: key === "" ? undefined : keyField(key) })}
      />
      <ColumnsButton keys={keys} columns={columns} onChange={onChange} />
      <span class="muted search-count" role="status">
        {counted(shown, "member")}
      </span>
    </div>
  );
}

interface GroupMenuProps {
  readonly keys: readonly string[];
  /** The metadata key by which members are grouped, or an empty string for no grouping. */
  readonly chosen: string;
  onChoose(key: string): void;
}

function GroupMenu({ keys, chosen, onChoose }: GroupMenuProps) {
  return (
    <select
      class="select"
      aria-label="Group members by metadata"
      value={chosen}
      onChange={(event) => onChoose(event.currentTarget.value)}
    >
      <option value="">No groups</option>
      {keys.map((key) => (
        <option key={key} value={key}>
          By {key}
        </option>
      ))}
    </select>
  );
}
