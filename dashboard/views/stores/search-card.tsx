// The form that searches a store's keys, and the state of its search.

import type { ComponentChildren } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import type { StoreSummary } from "../../../src/agent/gen/gossip/admin/v1/admin_pb.js";
import { counted } from "../../model/common/format.js";
import { escapeInvisible } from "../../model/common/stored-text.js";
import { isTokenMissing, reasonOf, rememberToken } from "../../model/connection/admin-client.js";
import { TokenField } from "../../parts/actions/dialog.js";
import type { Outcome } from "../../parts/hooks/use-call.js";
import { Empty } from "../../parts/layout/view.js";

/** Each search is a new object, so that repeating a search reads the store again. */
export interface Search {
  readonly text: string;
}

interface SearchCardProps {
  readonly store: StoreSummary;
  readonly label: string;
  readonly placeholder: string;
  readonly search: Search;
  readonly outcome: Outcome<unknown>;
  /** Renders further fields, given the text that a search would use now. */
  children?(text: string): ComponentChildren;
  onSearch(text: string): void;
  /** Undefined if all keys are shown. */
  readonly onReset: (() => void) | undefined;
}

export function SearchCard(props: SearchCardProps) {
  const { store, search, outcome, onSearch, onReset } = props;
  const [typed, setTyped] = useState<{ readonly search?: Search; readonly text: string }>({
    text: "",
  });
  const field = useRef<HTMLInputElement>(null);
  const firstSearch = useRef(search);
  // Until the user types, the field escapes invisible characters, and submitting searches for the unescaped text.
  const isEdited = typed.search === search;
  const text = isEdited ? typed.text : search.text;
  useEffect(() => {
    // A new search removes the results, and with them any button that began it and had the focus.
    if (search !== firstSearch.current && document.activeElement === document.body)
      field.current?.focus();
  }, [search]);
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    if (!(event.currentTarget instanceof HTMLFormElement)) return;
    const token = new FormData(event.currentTarget).get("token");
    if (typeof token === "string") rememberToken(token);
    onSearch(text);
  };
  return (
    <section class="card">
      <h2>Contents of {store.name}</h2>
      <form class="key-form" onSubmit={submit}>
        <label class="field">
          <span>{props.label}</span>
          <input
            ref={field}
            value={isEdited ? text : escapeInvisible(text)}
            onInput={({ currentTarget }) => setTyped({ search, text: currentTarget.value })}
            placeholder={props.placeholder}
            autocomplete="off"
            autocapitalize="off"
            spellcheck={false}
          />
        </label>
        {props.children?.(text)}
        <button type="submit" class="button is-primary">
          Show
        </button>
        {onReset && (
          <button type="button" class="button" onClick={onReset}>
            All keys
          </button>
        )}
        {isTokenMissing(outcome.error) && (
          <div class="token-row">
            <TokenField />
          </div>
        )}
      </form>
      {outcome.answer === undefined && outcome.error === undefined && (
        <Empty>Scanning the keys. The store has {counted(store.keys, "key")}.</Empty>
      )}
      <p class="failure" role="alert">
        {outcome.error !== undefined && escapeInvisible(reasonOf(outcome.error))}
      </p>
    </section>
  );
}
