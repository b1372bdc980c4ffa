/** Turns the way in which a promise settles into a value. */

export function succeeds(work: Promise<unknown>): Promise<boolean> {
  return work.then(
    () => true,
    () => false,
  );
}

/** The code of the error, or 'OK'. An error without a code is returned whole. */
export function codeOf(work: Promise<unknown>): Promise<unknown> {
  return work.then(
    () => 'OK',
    (error: { readonly code?: unknown }) => error.code ?? error,
  );
}
