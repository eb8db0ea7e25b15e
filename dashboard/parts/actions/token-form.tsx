// Asks for the admin token, where a view shows data that the agent guards.

import { rememberToken } from "../../model/connection/admin-client.js";
import { TokenField } from "./dialog.js";

/** The view's next poll sends the token. */
export function TokenForm() {
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    if (!(event.currentTarget instanceof HTMLFormElement)) return;
    rememberToken(String(new FormData(event.currentTarget).get("token")));
  };
  return (
    <form class="card key-form" onSubmit={submit}>
      <TokenField />
      <button type="submit" class="button is-primary">
        Show
      </button>
    </form>
  );
}
