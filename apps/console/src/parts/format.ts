/** Numbers and times as people read them. What the store does not know is undefined here, and null in its answers. */

type Amount = number | null | undefined;

const UNITS = ['B', 'KB', 'MB', 'GB', 'TB', 'PB'];

export function count(amount: Amount): string | undefined {
  return amount?.toLocaleString('en');
}

export function bytes(amount: Amount): string | undefined {
  if (typeof amount !== 'number') return undefined;
  const power = Math.floor(Math.log2(Math.max(amount, 1)) / 10);
  return `${rounded(amount / 1024 ** power)} ${UNITS[power]}`;
}

export function micros(amount: Amount): string | undefined {
  return typeof amount === 'number' ? `${rounded(amount / 1_000)} ms` : undefined;
}

export function percent(amount: Amount): string | undefined {
  return typeof amount === 'number' ? `${amount} %` : undefined;
}

export function time(at: Date | string | null | undefined): string | undefined {
  // The local time, as 2026-12-26 14:30:05.
  return at ? new Date(at).toLocaleString('sv') : undefined;
}

export function rounded(amount: number): string {
  return amount.toLocaleString('en', {
    maximumFractionDigits: amount < 1 ? 2 : amount < 100 ? 1 : 0,
  });
}

/** The store lists members in any order. */
export function byNode<Row extends { readonly node?: string | undefined }>(
  rows: readonly Row[] | undefined,
): readonly Row[] | undefined {
  return rows?.toSorted(({ node: a = '' }, { node: b = '' }) =>
    a.localeCompare(b, 'en', { numeric: true }),
  );
}
