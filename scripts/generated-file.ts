/** A file that is written by hand, except for some parts that `npm run generate` fills in. */
export interface GeneratedFile {
  readonly path: string;
  /** The file's current text. */
  readonly text: string;
  /** The text with up-to-date generated parts. */
  readonly fresh: string;
}
