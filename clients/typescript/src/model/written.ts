/** The state of a key after a write. */
export interface Written {
  /** The number of writes to this key since it was created: 1 if this write created it. */
  readonly version: number;
  /** The revision of this write. Pass it as `ifRevision` to make the next write conditional. */
  readonly revision: number;
}
