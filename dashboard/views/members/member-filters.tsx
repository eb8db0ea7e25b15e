// The member counts by status, phase and metadata. Each count is a button that filters the table to those members.

import { useMemo } from "preact/hooks";
import { count } from "../../model/common/format.js";
import {
  type Choice,
  type Choices,
  choicesOf,
  offeredFields,
} from "../../model/member-table/choices.js";
import { type ChoiceField, fieldName } from "../../model/member-table/fields.js";
import { countValues, type ListQuery, toggled } from "../../model/member-table/member-list.js";
import type { MemberView } from "../../model/members/member-view.js";

interface FiltersProps {
  readonly all: readonly MemberView[];
  readonly query: ListQuery;
  onChange(part: Partial<ListQuery>): void;
}

export function MemberFilters({ all, query, onChange }: FiltersProps) {
  const { filters } = query;
  const fields = useMemo(() => offeredFields(query), [query]);
  const counts = useMemo(
    () => countValues(all, query, ["status", ...fields]),
    [all, query, fields],
  );
  const choices = (field: ChoiceField) =>
    choicesOf(field, counts.get(field) ?? new Map(), filters.get(field));
  const toggle = (field: ChoiceField, value: string): void =>
    onChange({ filters: toggled(filters, field, value) });
  return (
    <>
      <StatusFilter
        choices={choices("status").shown}
        onToggle={(value) => toggle("status", value)}
        onAll={() => onChange({ filters: new Map([...filters].filter(([of]) => of !== "status")) })}
      />
      <div class="facets">
        {fields.map((field) => (
          <Facet
            key={field}
            name={fieldName(field)}
            choices={choices(field)}
            onToggle={(value) => toggle(field, value)}
          />
        ))}
      </div>
    </>
  );
}

interface StatusFilterProps {
  readonly choices: readonly Choice[];
  onToggle(value: string): void;
  onAll(): void;
}

function StatusFilter({ choices, onToggle, onAll }: StatusFilterProps) {
  return (
    <fieldset class="counts" aria-label="Show members by status">
      <CountButton
        name="All"
        kind="all"
        number={choices.reduce((sum, choice) => sum + choice.count, 0)}
        isChosen={!choices.some(({ isChosen }) => isChosen)}
        onClick={onAll}
      />
      {choices.map(({ value, name, count: number, isChosen }) => (
        <CountButton
          key={value}
          name={name}
          kind={value}
          number={number}
          isChosen={isChosen}
          onClick={() => onToggle(value)}
        />
      ))}
    </fieldset>
  );
}

interface CountButtonProps {
  readonly name: string;
  readonly kind: string;
  readonly number: number;
  readonly isChosen: boolean;
  onClick(): void;
}

function CountButton({ name, kind, number, isChosen, onClick }: CountButtonProps) {
  return (
    <button
      type="button"
      class={`count is-${kind}`}
      data-zero={number === 0}
      aria-pressed={isChosen}
      onClick={onClick}
    >
      <span class="count-number">{count(number)}</span>
      <span class="count-name">
        <span class="badge-mark" aria-hidden="true" />
        {name}
      </span>
    </button>
  );
}

interface FacetProps {
  readonly name: string;
  readonly choices: Choices;
  onToggle(value: string): void;
}

function Facet({ name, choices: { shown, more }, onToggle }: FacetProps) {
  return (
    <fieldset class="facet" aria-label={`Show members by ${name}`}>
      <span class="facet-name">{name}</span>
      {shown.map((choice) => (
        <button
          key={choice.value}
          type="button"
          class="filter is-choice"
          aria-pressed={choice.isChosen}
          onClick={() => onToggle(choice.value)}
        >
          <span class="filter-name">{choice.name}</span>
          <span class="filter-count">{count(choice.count)}</span>
        </button>
      ))}
      {more.length === 0 ? null : <MoreValues name={name} more={more} onToggle={onToggle} />}
    </fieldset>
  );
}

interface MoreValuesProps {
  readonly name: string;
  readonly more: readonly Choice[];
  onToggle(value: string): void;
}

/**
 * A drop-down menu of the less common filter values, which have no button of their own. Each option is identified by
 * its index, because a filter value can be any text, even empty.
 */
function MoreValues({ name, more, onToggle }: MoreValuesProps) {
  return (
    <select
      class="select"
      aria-label={`More values of ${name}`}
      value=""
      onChange={({ currentTarget }) => {
        const choice = more[Number(currentTarget.value)];
        currentTarget.value = "";
        if (choice !== undefined) onToggle(choice.value);
      }}
    >
      <option value="">{count(more.length)} more …</option>
      {more.map((choice, index) => (
        <option key={choice.value} value={String(index)}>
          {choice.name} ({count(choice.count)})
        </option>
      ))}
    </select>
  );
}
