/** Failures of the manifest. Without a valid manifest the engine does not run. */
export type ManifestErrorCode =
  /** The database is damaged, or its rows contradict each other. */
  | 'MANIFEST_CORRUPT'
  /** Segments exist, but no manifest lists them. */
  | 'MANIFEST_MISSING'
  /** The directory belongs to another cluster, group or node. */
  | 'WRONG_LABEL'
  /** Written by a release with another format. */
  | 'UNKNOWN_FORMAT'
  /** A commit failed, and it is unknown what is on the disk. The process must stop. */
  | 'COMMIT_FAILED';

export class ManifestError extends Error {
  override readonly name = 'ManifestError';
  readonly code: ManifestErrorCode;
  readonly file: string;
  readonly retryable = false;

  constructor(code: ManifestErrorCode, file: string, detail: string, cause?: unknown) {
    super(`${file}: ${detail}`, { cause });
    this.code = code;
    this.file = file;
  }
}
