// The limit on the size of a key's value, which is the store's.

import { MAX_VALUE_BYTES } from "../../store/core/model/store-frames.js";
import { Refusal } from "./replies.js";

export function tooLarge(): Refusal {
  return new Refusal(
    "a value of over 1 MiB",
    "split it over several keys, or keep it in a database",
  );
}

export function checkValueSize(bytes: number): void {
  if (bytes > MAX_VALUE_BYTES) throw tooLarge();
}
