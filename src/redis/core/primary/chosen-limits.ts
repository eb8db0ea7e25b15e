// The limits that CONFIG SET has chosen in place of the agents' settings. A choice lasts while some holder still has a
// setting that the holders had when it was made. So a deploy keeps it, unless the deploy changes that setting.

import type { AtomicView } from "../../../store/core/atomic/atomic-view.js";
import type { Keyspace } from "../data/keyspace.js";
import { HIDDEN_DATABASE } from "../data/stored-format.js";

/** The hidden key for the {@link Choices}, as JSON. */
const CHOICES_KEY = "limits";
/** The store is nearly full from the first share of its limit on, until it is below the second. */
const NEARLY_FULL = { from: 0.8, until: 0.7 };

export interface StoreLimits {
  readonly maxBytes: number;
  readonly whenFull: string;
}

type Name = keyof StoreLimits;
type Choices = Partial<
  Record<Name, { readonly value: number | string; readonly settings: (number | string)[] }>
>;

export interface LimitsHost {
  /** The holders' own settings. Those of release 0.12.0 are unknown. */
  holderSettings(): readonly (StoreLimits | undefined)[];
  /** Called with the choices that apply, at first and after each change. */
  onChosen(limits: Partial<StoreLimits>): void;
  onNearlyFull(usedBytes: number, maxBytes: number): void;
}

export class ChosenLimits {
  /** False if a choice has ended in a batch that could not write. */
  isSaved = true;
  readonly #view: AtomicView;
  readonly #keyspace: Keyspace;
  readonly #host: LimitsHost;
  readonly #choices: Choices;
  #isNearlyFull = false;

  constructor(view: AtomicView, keyspace: Keyspace, host: LimitsHost) {
    this.#view = view;
    this.#keyspace = keyspace;
    this.#host = host;
    this.#choices = JSON.parse(keyspace.peek(HIDDEN_DATABASE, CHOICES_KEY)?.text ?? "{}");
    this.#apply();
  }

  choose(limits: Partial<StoreLimits>): void {
    const holders = this.#host.holderSettings();
    for (const [name, value] of Object.entries(limits) as [Name, number | string][])
      this.#choices[name] = { value, settings: holders.flatMap((each) => each?.[name] ?? []) };
    this.#save();
    this.#apply();
  }

  /** Call it at the start of each batch. */
  update(): void {
    const view = this.#view;
    for (const name of Object.keys(this.#choices) as Name[]) {
      if (this.#isCurrent(name)) continue;
      delete this.#choices[name];
      this.isSaved = false;
      this.#apply();
    }
    if (!this.isSaved && view.isWrite) this.#save();
    const share = this.#isNearlyFull ? NEARLY_FULL.until : NEARLY_FULL.from;
    const isNearlyFull = view.whenFull === "refuse" && view.usedBytes >= share * view.maxBytes;
    if (isNearlyFull && !this.#isNearlyFull) this.#host.onNearlyFull(view.usedBytes, view.maxBytes);
    this.#isNearlyFull = isNearlyFull;
  }

  #isCurrent(name: Name): boolean {
    const settings = this.#choices[name]?.settings ?? [];
    return this.#host
      .holderSettings()
      .some((each) => each === undefined || settings.includes(each[name]));
  }

  #save(): void {
    this.#keyspace.create(HIDDEN_DATABASE, CHOICES_KEY, "string").text = JSON.stringify(
      this.#choices,
    );
    this.isSaved = true;
  }

  #apply(): void {
    const entries = Object.entries(this.#choices).map(([name, { value }]) => [name, value]);
    const limits: Partial<StoreLimits> = Object.fromEntries(entries);
    this.#view.chosenWhenFull = limits.whenFull;
    this.#host.onChosen(limits);
  }
}
